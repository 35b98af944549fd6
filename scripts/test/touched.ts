/** Finds the tests in real time that concern a change. The tests of the engine are in memory, and always run. */
import { spawnSync } from "node:child_process"
import process from "node:process"
import { suiteOf } from "../../test/suites.ts"
import { root } from "../run.ts"

type Files = ReadonlyArray<string>

/** Limit of the files that a change adds to a run of CI: about three minutes. */
export const MAX_TOUCHED = 12

/** The folders of `test` for a path, besides the folder with the name of its adapter. */
const alsoTestedIn: Readonly<Record<string, Files>> = {
  "adapters/cli/": ["observe"],
  "adapters/gossip/": ["cluster"],
  "adapters/internal/httpClient/": ["discovery", "etcd"],
  "adapters/internal/httpServer/": ["observe", "web"],
  "adapters/preact/": ["web"],
  "adapters/react/": ["web"],
  "adapters/remote/": ["web"],
  "examples/": ["examples"],
  "src/storage/commit/": ["sql"],
  "src/services/inspection/": ["observe"],
  "src/protocol/wire/": ["released"],
  "src/messaging/requests/": ["released"],
  "src/membership/strict/": ["etcd", "postgres"]
}

const foldersFor = (path: string): Files => [
  ...path.endsWith(".test.ts") ? [] : /^(?:adapters|test)\/(\w+)\//u.exec(path)?.slice(1) ?? [],
  ...Object.entries(alsoTestedIn).flatMap(([prefix, folders]) => path.startsWith(prefix) ? folders : [])
]

const stemOf = (path: string): string => path.split("/").at(-1)!.split(".")[0]!.toLowerCase()

/** Changed tests come first, then those with the name of a changed file. `turn` rotates the others. */
export const touchedBy = (changed: Files, files: Files, turn: number): Files => {
  const shared = files.filter((file) => suiteOf(file) === "shared")
  const [folders, stems] = [new Set(changed.flatMap(foldersFor)), new Set(changed.map(stemOf))]
  const near = shared.filter((file) => folders.has(file.split("/")[1]!))
  return [
    ...new Set([
      ...shared.filter((file) => changed.includes(file)),
      ...near.filter((file) => stems.has(stemOf(file))),
      ...near.map((_, at) => near[(at + turn) % near.length]!)
    ])
  ]
}

/** The paths that have changed since `SWORM_BASE`, or in the last commit. */
export const changedPaths = (): Files => {
  const base = process.env["SWORM_BASE"] ?? "HEAD~1"
  const { status, stdout } = spawnSync("git", ["diff", "--name-only", "-z", `${base}...HEAD`], {
    cwd: root,
    encoding: "utf8"
  })
  if (status !== 0) console.log(`This clone lacks ${base}, so no test is chosen by what has changed`)
  return status === 0 ? stdout.split("\0").filter((path) => path !== "") : []
}
