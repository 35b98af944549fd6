/**
 * Reads the suffixes in a test file's name, as in `hashes.long.portable.test.ts`. They decide which commands run the file:
 * see "Test suites" in docs/internals/development.md.
 */
import { readdirSync, readFileSync } from "node:fs"
import { basename } from "node:path/posix"
import { fileURLToPath } from "node:url"

export const suites = ["quick", "long", "real"] as const

/**
 * A suite groups the tests that have the same need.
 *
 * - `quick` tests need no other program. They run in virtual time, unless their file has the suffix `io`. Such a file may
 *   use loopback sockets, a temporary folder or SQLite.
 * - `long` tests run in virtual time, and need several seconds or minutes of processor time.
 * - `real` tests need other programs, such as servers or a browser, or wait for seconds of real time.
 */
export type Suite = typeof suites[number]

const suffixesOf = (file: string): ReadonlyArray<string> => basename(file, ".test.ts").split(".").slice(1)

/** `file` is a path from the repository's root, with `/`. */
export const suiteOf = (file: string): Suite => suites.find((suite) => suffixesOf(file).includes(suite)) ?? "quick"

/** Whether the outcome depends on the runtime. Such a file runs on Deno and Bun as well as on Node. */
export const dependsOnRuntime = (file: string): boolean => suffixesOf(file).includes("portable")

/** CI runs every test file, unless its first line leaves the file to the nightly workflow. */
export const isNightlyOnly = (file: string): boolean =>
  readFileSync(new URL(`../${file}`, import.meta.url), "utf8").startsWith("// Nightly only.")

/** Returns the paths of all test files. */
export const testFiles = (): ReadonlyArray<string> =>
  readdirSync(fileURLToPath(new URL(".", import.meta.url)), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".test.ts"))
    .map((path) => `test/${path.replaceAll("\\", "/")}`)
    .sort()
