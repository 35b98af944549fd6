// Nightly only.
// Programs for a released version compile and run with this one.
import { existsSync, readFileSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { assert, describe, expect, it } from "vitest"
import { root, run, runTool } from "../../scripts/run.ts"
import { currentRuntimeName, findRuntime } from "../../scripts/runtimes.ts"
import { findSnippets, type Snippet } from "../../scripts/snippets.ts"
import { compilerTime_ms, itRuns, MISTAKE_OF_RELEASED } from "../support/snippets.ts"
import { type Folders, read, type Release, releases, releasesSince, unpack } from "./version.ts"

const foldersOf = Object.fromEntries(releases.map((release) => [release, unpack({}, release)])) as Record<
  Release,
  Folders
>

/**
 * Relaxes exact type checks where there is more now: handlers get more fields, and services have optional ones. Earlier
 * programs can't depend on their absence.
 */
const allowMore = (today: string, file: string): void => {
  const path = join(today, file)
  const exact = /same<typeof self, (Process\.Self<.+>)>\(true\)/g
  const text = readFileSync(path, "utf8").replaceAll(exact, "void ((given: $1) => given)(self)")
  writeFileSync(path, text.replace("[K in keyof T]: true extends LeaksAny", "[K in keyof T]-?: true extends LeaksAny"))
}

/**
 * Removes a race from the released `examples/workers`, which takes a failover for complete when all members of a group are local.
 * In every release, a member is not listed between the loss of its node and its next start.
 */
const awaitAllWorkers = (today: string): void => {
  const path = join(today, "examples/workers/main.ts")
  const text = readFileSync(path, "utf8")
  writeFileSync(
    path,
    text.replace("(all) => all.every(({ node })", "(all) => all.length === 3 && all.every(({ node })")
  )
}

/** Whether the released programs of this folder are unchanged today. */
const isTodays = (folder: string): boolean =>
  Object.entries(read("3f20f73").programs).filter(([path]) => path.startsWith(folder))
    .every(([path, text]) => existsSync(join(root, path)) && readFileSync(join(root, path), "utf8") === text)

/** The examples of one page may import each other. */
const pagesOf = (snippets: ReadonlyArray<Snippet>): ReadonlyArray<ReadonlyArray<Snippet>> =>
  [...new Set(snippets.map(({ file }) => dirname(file)))].map((page) =>
    snippets.filter(({ file }) => dirname(file) === page)
  )

/** A page whose examples all stand in today's docs, or in those of a release before, is run there. */
const runElsewhere = new Set(findSnippets().map(({ code }) => code))
for (const release of releases) {
  const changed = pagesOf(read(release).snippets).filter((page) => !page.every(({ code }) => runElsewhere.has(code)))
    .flat()
  for (const { code } of changed) runElsewhere.add(code)
  if (changed.length === 0) continue
  describe(`[U1] the examples in the docs of ${release}`, () =>
    itRuns(changed, `${release}-${currentRuntimeName}`, MISTAKE_OF_RELEASED))
}

/** Runs the type checker with a configuration whose paths are absolute, or relative to `.reports`. */
const expectValidTypes = async (
  name: string,
  options: Readonly<Record<"extends" | "include" | "exclude", unknown>>
) => {
  const config = join(root, `.reports/${name}.json`)
  writeFileSync(config, JSON.stringify(options))
  const { code, output } = await runTool("ts7/bin/tsc", ["--noEmit", "--project", config], { capture: true })
  expect(output, `exit code ${code}`).toBe("")
}

describe("[U1] the released programs", () => {
  it("pass the type checker", async () => {
    const include: Array<string> = []
    const exclude: Array<string> = []
    for (const release of releases) {
      const { today } = foldersOf[release]
      for (const file of ["api.test-d.ts", "features.test-d.ts"]) allowMore(today, `test/types/${file}`)
      include.push(`${today}/**/*.ts`)
      // Pages need a browser's types, and `requests.test-d.ts` tests the engine's own types.
      exclude.push(`${today}/examples/*/page`, `${today}/test/types/requests.test-d.ts`)
    }
    await expectValidTypes("released-types", { extends: "../tsconfig.json", include, exclude })
  }, compilerTime_ms)

  it(
    "pass the type checker with a browser's types: the page of examples/editor",
    () =>
      expectValidTypes("released-page-types", {
        extends: "../examples/editor/page/tsconfig.json",
        include: releasesSince("3fa003e5").map((release) => `${foldersOf[release].today}/examples/editor/page`),
        exclude: []
      }),
    compilerTime_ms
  )

  /** Last output line of each example, if it succeeds. */
  const ends = {
    workers: "0 workers are left. The end.",
    "my-processes": "Scratchpads, without: 2 of 6, those that stayed on a.",
    "dynamic-supervisor": "members of foo: worker-1, worker-2, worker-3",
    fenced: "6 deposits were acknowledged, 3610 cents; stored are 3610.",
    "two-backends": "Gossip has nobody to ask: Unavailable."
  }
  for (const [example, end] of Object.entries(ends)) {
    // an example that is unchanged since that release is run among today's
    if (isTodays(`examples/${example}/`)) continue
    it(`run: examples/${example}`, async () => {
      if (example === "workers") awaitAllWorkers(foldersOf["3f20f73"].today)
      const runtime = findRuntime(currentRuntimeName)!
      const { code, output, stdout = "" } = await run(
        runtime.command,
        runtime.argsFor(join(foldersOf["3f20f73"].today, "examples", example, "main.ts")),
        { capture: true, timeout: 90_000 }
      )
      assert.strictEqual(code, 0, output)
      assert.strictEqual(stdout.trimEnd().split("\n").at(-1), end, output)
    }, 100_000)
  }
})
