/**
 * Reads the marks in a test file's name, as in `hashes.long.portable.test.ts`. They decide which commands run the file: see
 * "Test suites" in docs/internals/development.md.
 */
import { readdirSync } from "node:fs"
import { basename } from "node:path/posix"
import { fileURLToPath } from "node:url"

const suites = ["quick", "long", "always", "cases", "shared", "whole"] as const

/**
 * - `quick`, which has no mark: in `npm test`. No server, and no timeout that a busy machine could reach.
 * - `long`: in memory and in virtual time like those, but left to CI for their processor time. `npm test` has their tests
 *   that catch a mutant.
 * - `always`: in real time, with each run of CI.
 * - `cases`: conformance in real time; each run of CI has a share of the cases of each file.
 * - `shared`: in real time; each run of CI has a share of these files.
 * - `whole`: builds of the whole project and installs of runtimes, in `npm run test:all` only.
 */
export type Suite = typeof suites[number]

const marksOf = (file: string): ReadonlyArray<string> => basename(file, ".test.ts").split(".").slice(1)

/** `file` is a path from the repository's root, with `/`. */
export const suiteOf = (file: string): Suite => suites.find((suite) => marksOf(file).includes(suite)) ?? "quick"

/** Whether a file is one of the few in `npm test` with real sockets and processes. */
const isLive = (file: string): boolean => marksOf(file).includes("live")

/** Whether the tests of a file wait for nothing outside their program, and so in virtual time only. */
export const isInMemory = (file: string): boolean => ["quick", "long"].includes(suiteOf(file)) && !isLive(file)

/** Whether the outcome depends on the runtime. CI runs such files on Deno and Bun, too; `npm run test:all` runs all. */
export const dependsOnRuntime = (file: string): boolean => marksOf(file).includes("portable")

const bySuite = (a: string, b: string): number =>
  Number(isInMemory(b)) - Number(isInMemory(a)) || suites.indexOf(suiteOf(a)) - suites.indexOf(suiteOf(b))

/** All test files, in the order in which they run. Live files follow those in memory, when the machine is least busy. */
export const testFiles = (): ReadonlyArray<string> =>
  readdirSync(fileURLToPath(new URL(".", import.meta.url)), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".test.ts"))
    .map((path) => `test/${path.replaceAll("\\", "/")}`)
    .sort()
    .sort(bySuite)
