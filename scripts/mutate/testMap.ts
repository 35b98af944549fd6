/** Provides the record of each quick test file, and first runs the files that have none. */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { suiteOf } from "../../test/suites.ts"
import { root } from "../run.ts"
import { readCached } from "./cache.ts"
import { type Copy, inCopies } from "./copy.ts"
import { recordKey, type TestRecord } from "./coverage.ts"
import { Progress } from "./progress.ts"
import type { Test } from "./related.ts"

/** This file fails whenever a line changes that a hand-kept mutant quotes, whatever the effect of the change. */
const QUOTES_SOURCES = "test/repository/mutants.test.ts"

const RECORDING_LIMIT_MS = 300_000

/** Returns the test files whose failure counts as a catch. */
export const judgingTests = (files: ReadonlyArray<string>): ReadonlyArray<string> =>
  files.filter((file) => /^test\/.*\.test\.ts$/.test(file) && suiteOf(file) === "quick" && file !== QUOTES_SOURCES)

/** Records the tests, and returns those that have failed. */
const record = async (copies: ReadonlyArray<Copy>, tests: ReadonlyArray<string>): Promise<ReadonlySet<string>> => {
  console.log(
    `Recording which code the tests execute. Later runs record only changed tests, and those of renamed sources.`
  )
  const progress = new Progress(tests.length, "test files")
  const failures = new Set<string>()
  const shares = copies.map((_, share) => tests.filter((_, at) => at % copies.length === share))
  await inCopies(copies, shares, async (copy, share) => {
    for (let left = share; left.length > 0;) {
      const onPassed = (): void => progress.advance()
      const { failed, passed } = await copy.run({
        tests: left,
        records: true,
        limitMsOf: () => RECORDING_LIMIT_MS,
        onPassed
      })
      if (failed === undefined) break
      console.log(`${failed} fails without a mutant, and is left out.`)
      failures.add(failed)
      progress.advance()
      left = left.filter((test) => test !== failed && !passed.includes(test))
    }
  })
  progress.end()
  return failures
}

export interface MappedTest extends Test {
  /** A name that changes with the content of the file. */
  readonly key: string
}

/** A record that names a renamed or deleted source would hide its test from the mutants of that code's new place. */
export const isCurrent = (record: TestRecord | undefined, files: ReadonlySet<string>): boolean =>
  record !== undefined && Object.keys(record.sources).every((path) => files.has(path))

export const loadTests = async (
  copies: ReadonlyArray<Copy>,
  files: ReadonlyArray<string>,
  options: { readonly changed: ReadonlySet<string>; readonly remap: boolean }
): Promise<ReadonlyArray<MappedTest>> => {
  const tests = judgingTests(files).map((path) => ({
    path,
    key: recordKey(path, readFileSync(join(root, path), "utf8"))
  }))
  const paths = new Set(files)
  const isMissing = (key: string): boolean => options.remap || !isCurrent(readCached<TestRecord>(key), paths)
  const missing = tests.filter(({ key }) => isMissing(key)).map(({ path }) => path)
  const failures = missing.length === 0 ? new Set() : await record(copies, missing)
  return tests.flatMap(({ key, path }) => {
    const found = failures.has(path) ? undefined : readCached<TestRecord>(key)
    return found === undefined ? [] : [{ ...found, path, key, isChanged: options.changed.has(path) }]
  })
}
