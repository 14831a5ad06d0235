// The plain text of a lab: paragraphs, and preformatted lines, which begin with a space.

/** A line's last column wraps within itself, so that a table stays one on a narrow screen. */
function Preformatted({ text }: { text: string }) {
  const lines = text.trimEnd().split("\n");
  const margin = Math.min(...lines.map((line) => line.search(/\S|$/)));
  return (
    <pre>
      {lines.map((line, i) => {
        const [, start = "", last] = /^(.* {2})?(.*)$/s.exec(line.slice(margin))!;
        return <span key={i}><span>{start}</span><span>{last}</span></span>;
      })}
    </pre>
  );
}

export function Prose({ text }: { text: string }) {
  const blocks = text.split("\n\n").flatMap((paragraph) => paragraph.split(/((?:^ .*\n?)+)/m))
    .filter((block) => block.trim() !== "");
  return (
    <>
      {blocks.map((block, i) =>
        (block.startsWith(" ") ? <Preformatted key={i} text={block} /> : <p key={i}>{block}</p>))}
    </>
  );
}
