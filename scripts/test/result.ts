/** The result of a stage, and the vitest reporter that writes it to the file `SWORM_RESULT`. */
import { writeFileSync } from "node:fs"
import process from "node:process"
import type { Reporter, TestCase, TestModule } from "vitest/node"

export interface Result {
  readonly passed: number
  /** One text for each failure. */
  readonly failures: ReadonlyArray<string>
  /** One reason for each skipped test. */
  readonly skipped: ReadonlyArray<string>
}

interface Thrown {
  readonly message?: string
  readonly stack?: string
}

const FAILURE_CHARACTERS = 1_500

const failure = (where: string, [first]: ReadonlyArray<Thrown>): string =>
  `${where}: ${first?.stack ?? first?.message ?? "no message"}`.slice(0, FAILURE_CHARACTERS)

const reasonOf = (test: TestCase, note: string | undefined): string =>
  note ?? (test.meta() as { readonly skipped?: string }).skipped ?? "not selected, or after a failed hook"

export default class ResultReporter implements Reporter {
  onTestRunEnd(modules: ReadonlyArray<TestModule>, unhandled: ReadonlyArray<Thrown>): void {
    let passed = 0
    const failures = unhandled.map((error) => failure("outside of the tests", [error]))
    const skipped: Array<string> = []
    for (const module of modules) {
      const file = module.relativeModuleId
      for (const suite of [module, ...module.children.allSuites()]) {
        if (suite.errors().length > 0) failures.push(failure(file, suite.errors()))
      }
      for (const test of module.children.allTests()) {
        const result = test.result()
        if (result.state === "passed") passed++
        else if (result.state === "skipped") skipped.push(reasonOf(test, result.note))
        else failures.push(failure(`${file} > ${test.fullName}`, result.errors ?? [{ message: "it has not ended" }]))
      }
    }
    writeFileSync(process.env["SWORM_RESULT"]!, JSON.stringify({ passed, failures, skipped } satisfies Result))
  }
}
