// SPDX-License-Identifier: Apache-2.0
//
// A unified diff, with its added and removed lines coloured.

function classOf(line: string, index: number): string {
  if (index < 2 || line.startsWith("@@")) return "muted";
  return line.startsWith("+") ? "diff-added" : line.startsWith("-") ? "diff-removed" : "";
}

export function DiffView({ diff }: { diff: string }) {
  if (diff === "") return <p class="muted">The texts are the same.</p>;
  return (
    <pre class="text diff" tabIndex={0}>
      {diff
        .replace(/\n$/, "")
        .split("\n")
        .map((line, index) => (
          <span key={index} class={classOf(line, index)}>
            {line}
            {"\n"}
          </span>
        ))}
    </pre>
  );
}
