// Helpers of the generated tables.
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { root } from "../run.ts"

type Row = ReadonlyArray<string>

export const table = (headings: Row, rows: ReadonlyArray<Row>): string =>
  [headings, headings.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n")

/** The text of all TypeScript files in these folders of the repository. */
export const readSources = (...folders: ReadonlyArray<string>): string =>
  folders.flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: "utf8" }).filter((path) => path.endsWith(".ts"))
      .map((path) => readFileSync(join(root, folder, path), "utf8"))
  ).join("\n")
