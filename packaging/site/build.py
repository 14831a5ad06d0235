"""Builds the manual as a static site that works from a disk, and checks its links.

usage: python3 packaging/site/build.py MDBOOK PLAYGROUND OUT

MDBOOK is the generator, and PLAYGROUND the web UI as one file. The site replaces the directory
OUT. The list in docs/README.md is the sidebar: each item has a task in bold, and then its pages.
"""

import html
import posixpath
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

HERE = Path(__file__).resolve().parent
INDEX = "docs/README.md"
PLAYGROUND = "playground.html"
# The sidebar shows only the first page of this task, until a reader opens it.
FOLDED_TASK = "For contributors"
LANGUAGES = {
    ".go": "go", ".java": "java", ".json": "json", ".patch": "diff", ".py": "python",
    ".ts": "typescript", ".tsx": "typescript", ".xml": "xml", ".yaml": "yaml", ".yml": "yaml",
}
SOURCE_PAGE = """<!DOCTYPE html>
<html lang="en" class="light">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{name} - Lockstep</title>
<link rel="icon" href="{top}favicon.svg">
<link rel="stylesheet" href="{top}css/variables.css">
<link rel="stylesheet" href="{top}css/general.css">
<link rel="stylesheet" href="{top}highlight.css">
<link rel="stylesheet" href="{top}site.css">
<body class="source">
<h1><a href="{top}docs/index.html">Manual</a> / {name}</h1>
{content}
<script src="{top}highlight.js"></script>
<script>document.querySelectorAll("code").forEach(hljs.highlightBlock)</script>
</html>
"""


class SiteError(Exception):
    """The pages have errors. The message has one line for each."""


def build(root: Path, mdbook: str, playground: Path, out: Path) -> None:
    """Builds the site of the repository at root. After an error, out is unchanged."""
    if out.exists() and any(out.iterdir()) and not (out / PLAYGROUND).exists():
        raise SiteError(f"{out} is not empty, and is no earlier build of the site")
    files = repository_files(root)
    tasks = read_index((root / INDEX).read_text(encoding="utf-8"))
    pages = ["README.md", INDEX, *(page for task in tasks.values() for _, page in task)]
    fail_on(sidebar_errors(pages, files))
    with tempfile.TemporaryDirectory(prefix="lockstep-site-") as work:
        images = [file for file in files if file.startswith("docs/images/")]
        site = render(root, mdbook, pages + images, summary(tasks), Path(work))
        (site / PLAYGROUND).write_bytes(with_manual_link(playground.read_bytes()))
        shutil.copy(root / "LICENSE", site)
        sources = Sources(root, files, site)
        for page in pages:
            sources.relink(page_of(page))
        fail_on(sorted(set(link_errors(site))))
        shutil.rmtree(out, ignore_errors=True)
        shutil.copytree(site, out)


def with_manual_link(playground: bytes) -> bytes:
    """Returns the web UI with the element that turns on its links to the manual."""
    link = f'<link rel="help" href="{page_of(INDEX)}">\n'
    return playground.replace(b"<title>", link.encode() + b"<title>", 1)


def fail_on(errors: list[str]) -> None:
    if errors:
        raise SiteError("\n".join(errors))


def repository_files(root: Path) -> set[str]:
    """Returns the files that git does not ignore, or all files of a tree without git."""
    names = (path.relative_to(root).as_posix() for path in root.rglob("*"))
    if (root / ".git").exists():
        command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        listed = subprocess.check_output(command, cwd=root, encoding="utf-8")
        names = (name for name in listed.split("\0"))
    return {name for name in names if (root / name).is_file()}


def read_index(text: str) -> dict[str, list[tuple[str, str]]]:
    """Returns the title and the file of each page, by task."""
    return {
        task: [
            (" ".join(title.split()), posixpath.normpath("docs/" + target))
            for title, target in re.findall(r"\[([^]]+)\]\(([^)]+)\)", links)
        ]
        for task, links in re.findall(r"^- \*\*(.+?):\*\*(.*(?:\n  .*)*)", text, re.MULTILINE)
    }


def sidebar_errors(pages: list[str], files: set[str]) -> list[str]:
    written = {file for file in files if file.startswith("docs/") and file.endswith(".md")}
    return sorted(
        {f"{INDEX}: the list lacks {page}" for page in written.difference(pages)}
        | {f"{INDEX}: {page} does not exist" for page in pages if page not in files}
        | {f"{INDEX}: {page} is listed twice" for page in pages if pages.count(page) > 1}
    )


def summary(tasks: dict[str, list[tuple[str, str]]]) -> str:
    """Returns mdBook's table of contents. The web UI later replaces the playground's page."""
    lines = ["[Overview](README.md)", f"[All pages]({INDEX})", "[Playground](playground.md)"]
    for task, pages in tasks.items():
        items = [f"- [{title}]({page})" for title, page in pages]
        if task == FOLDED_TASK:
            items[1:] = ["  " + item for item in items[1:]]
        lines += ["", f"# {task}", "", *items]
    return "# Summary\n\n" + "\n".join(lines) + "\n"


def render(root: Path, mdbook: str, files: list[str], contents: str, work: Path) -> Path:
    """Runs mdBook on files in the repository's layout, so that their relative links hold."""
    for file in files:
        (work / "src" / file).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(root / file, work / "src" / file)
    (work / "src/SUMMARY.md").write_text(contents, encoding="utf-8")
    (work / "src/playground.md").write_text("# Playground\n")
    for file in "book.toml", "site.css":
        shutil.copy(HERE / file, work)
    done = subprocess.run([mdbook, "build", work], capture_output=True, text=True)
    # A warning means lost text, such as a <placeholder> that was read as an HTML tag.
    if done.returncode != 0 or re.search(r"\b(WARN|ERROR)\b", done.stderr):
        raise SiteError(f"mdbook build:\n{done.stderr.rstrip()}")
    return work / "book"


def page_of(file: str) -> str:
    """Returns the name that mdBook gives to the page of a Markdown file."""
    return re.sub(r"(^|/)README$", r"\1index", file.removesuffix(".md")) + ".html"


def resolve(page: str, url: str) -> str | None:
    """Returns the file that a URL on a page names, or None if the URL names another host."""
    parts = urlsplit(url)
    if parts.scheme or parts.netloc:
        return None
    if not parts.path:
        return page
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), unquote(parts.path)))


def relative(page: str, target: str) -> str:
    return quote(posixpath.relpath(target, posixpath.dirname(page) or "."))


class Sources:
    """Adds a page to the site for each file and directory that the manual links to."""

    def __init__(self, root: Path, files: set[str], site: Path) -> None:
        self.root, self.files, self.site = root, files, site

    def relink(self, page: str) -> None:
        """Points a page's links at the site's copies. It leaves broken links to link_errors."""

        def replace(link: re.Match[str]) -> str:
            target = resolve(page, html.unescape(link[2]))
            found = target and self.find(target)
            return link[1] + relative(page, found) if found else link[0]

        text = (self.site / page).read_text(encoding="utf-8")
        text = re.sub(r'(<a [^>]*?href=")([^"#]+)', replace, text)
        (self.site / page).write_text(text, encoding="utf-8")

    def find(self, target: str) -> str | None:
        markdown = re.sub(r"\.html$", ".md", target)  # mdBook has renamed each link to Markdown
        if markdown in self.files:
            page = page_of(markdown)
            return page if (self.site / page).exists() else self.add(markdown)
        if target in self.files or self.children(target):
            return self.add(target)
        return None

    def children(self, directory: str) -> list[str]:
        prefix = directory + "/"
        below = (file.removeprefix(prefix) for file in self.files if file.startswith(prefix))
        return sorted({name.partition("/")[0] for name in below})

    def add(self, name: str) -> str:
        """Writes the page of a file, or of a directory and all below it, and returns its name."""
        page = f"source/{name}.html"
        if not (self.site / page).exists():
            content = self.file(name) if name in self.files else self.directory(name, page)
            top = "../" * page.count("/")
            text = SOURCE_PAGE.format(name=html.escape(name), top=top, content=content)
            (self.site / page).parent.mkdir(parents=True, exist_ok=True)
            (self.site / page).write_text(text, encoding="utf-8")
        return page

    def file(self, name: str) -> str:
        """Returns a file's text. Its lines have the anchors that a forge gives them: #L12."""
        text = (self.root / name).read_text(encoding="utf-8", errors="replace").removesuffix("\n")
        numbers = "\n".join(f'<a id="L{n}">{n}</a>' for n in range(1, text.count("\n") + 2))
        language = LANGUAGES.get(Path(name).suffix, "plaintext")
        code = f'<code class="language-{language}">{html.escape(text, quote=False)}</code>'
        return f'<div class="listing"><pre>{numbers}</pre><pre>{code}</pre></div>'

    def directory(self, name: str, page: str) -> str:
        items = [
            f'<li><a href="{relative(page, self.add(f"{name}/{child}"))}">{html.escape(child)}</a>'
            for child in self.children(name)
        ]
        return "<ul>\n" + "\n".join(items) + "\n</ul>"


class Page(HTMLParser):
    """The anchors of an HTML file, its links, and the URLs that a browser loads with it."""

    def __init__(self, file: Path) -> None:
        super().__init__()
        self.anchors: set[str] = set()
        self.links: list[str] = []
        self.resources: list[str] = []
        self.feed(file.read_text(encoding="utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for key, value in attrs:
            if value and key == "id":
                self.anchors.add(value)
            elif value and key in ("href", "src"):
                (self.links if tag == "a" else self.resources).append(value)


def link_errors(site: Path) -> Iterator[str]:
    """Checks the finished HTML. It does not follow links to other hosts."""
    files = repository_files(site)
    pages = {name: Page(site / name) for name in files if name.endswith(".html")}
    for name, page in pages.items():
        for url in page.links + page.resources:
            target, anchor = resolve(name, url), unquote(urlsplit(url).fragment)
            if target is None:
                if url in page.resources and not url.startswith("data:"):
                    yield f"{name}: loads {url} from the network"
            elif target not in files:
                yield f"{name}: broken link {url}"
            elif anchor and (target not in pages or anchor not in pages[target].anchors):
                yield f"{name}: broken anchor {url}"


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    try:
        build(HERE.parents[1], sys.argv[1], Path(sys.argv[2]), Path(sys.argv[3]))
    except (SiteError, OSError) as error:
        sys.exit(f"site: {error}")
    print(f"site: open {Path(sys.argv[3]) / 'index.html'}")
