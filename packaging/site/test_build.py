"""Each check of build.py must fail on a small manual with that error. MDBOOK names mdbook."""

import os
import tempfile
import unittest
from pathlib import Path

from build import SiteError, build

FILES = {
    "LICENSE": "",
    "README.md": "# Overview\n[a](docs/a.md#a-key-b)",
    "docs/README.md": "# Manual\n- **Run:** [A](a.md),\n  [B](b.md)",
    "docs/a.md": "# A `key`, b\n[up](../README.md#overview) [line](../core/log.go#L2)",
    "docs/b.md": "# B\n[directory](../core) [away](https://example.com/) `[code](c.md)`",
    "core/log.go": "package core\n// a < b\n",
    "core/notes/why.md": "# Why",
    "ui.html": "<p>the web UI",
}


class BuildTest(unittest.TestCase):
    def site(self, changes: dict[str, str], out: str = "site") -> Path:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        root = Path(directory.name)
        for name, text in {**FILES, **changes}.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        build(root, os.environ["MDBOOK"], root / "ui.html", root / out)
        return root / out

    def test_links_into_the_source_lead_to_copies(self) -> None:
        site = self.site({"docs/b.md": "# B\n[notes](../core/notes/why.md) [all](../core/)"})
        self.assertIn('"../source/core/log.go.html#L2"', (site / "docs/a.html").read_text())
        self.assertIn('"../source/core/notes/why.md.html"', (site / "docs/b.html").read_text())
        self.assertIn("a &lt; b", (site / "source/core/log.go.html").read_text())
        self.assertIn('"core/log.go.html"', (site / "source/core.html").read_text())

    def test_each_error_fails_the_build(self) -> None:
        for name, text, message in [
            ("docs/c.md", "# C", "the list lacks docs/c.md"),
            ("docs/README.md", "- **Run:** [A](a.md) [B](b.md) [C](c.md)", "c.md does not exist"),
            ("docs/README.md", "- **Run:** [A](a.md) [B](b.md) [B](b.md)", "b.md is listed twice"),
            ("docs/b.md", "[c](c.md)", "docs/b.html: broken link .*c.html"),
            ("docs/b.md", "[c](../core/gone.go)", "broken link .*gone.go"),
            ("docs/b.md", "![c](images/c.png)", "broken link .*c.png"),
            ("docs/b.md", "[c](a.md#c)", "broken anchor a.html#c"),
            ("docs/b.md", "[c](#c)", "broken anchor .*#c"),
            ("docs/b.md", "[c](../core/log.go#L3)", "broken anchor .*#L3"),
            ("docs/b.md", "![c](https://example.com/c.png)", "loads .* from the network"),
            ("docs/b.md", "Name the <topic> first.", "unclosed HTML tag"),
        ]:
            with self.subTest(text), self.assertRaisesRegex(SiteError, message):
                self.site({name: text})

    def test_another_directory_is_not_replaced(self) -> None:
        with self.assertRaisesRegex(SiteError, "no earlier build"):
            self.site({}, out="core")
