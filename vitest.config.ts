import { readFileSync } from "node:fs"
import { availableParallelism } from "node:os"
import { fileURLToPath } from "node:url"
import { defineConfig } from "vitest/config"
import { BaseSequencer, type TestSpecification } from "vitest/node"

// "@sworm/sworm" is the source of this checkout, as it is for the runtimes and for TypeScript
const { exports } = JSON.parse(readFileSync(new URL("package.json", import.meta.url), "utf8")) as {
  exports: Record<string, string>
}
const alias = Object.entries(exports).map(([subpath, file]) => ({
  find: new RegExp(`^@sworm/sworm${subpath.slice(1)}$`),
  replacement: fileURLToPath(new URL(file, import.meta.url))
}))

/** Runs the files in the order of their paths, so that a run can be repeated. By default, earlier runs decide the order. */
class InOrder extends BaseSequencer {
  override sort(files: Array<TestSpecification>): Promise<Array<TestSpecification>> {
    return Promise.resolve(files.toSorted((a, b) => a.moduleId < b.moduleId ? -1 : 1))
  }
}

export default defineConfig({
  resolve: { alias },
  test: {
    include: ["test/**/*.test.ts"],
    // a claim that is written against the rules of `src/protocol/rules/transitions.ts` ends the test
    env: { SWORM_STRICT: "1" },
    // Bun cannot run vitest's forks, Deno cannot run its threads
    pool: "Bun" in globalThis ? "threads" : "forks",
    // a worker without a core would make the machine busy for the others
    maxWorkers: Math.min(4, availableParallelism()),
    // to load Effect and Sworm once for each file takes longer than most files' tests; none changes what others see
    isolate: false,
    sequence: { sequencer: InOrder },
    // tests provoke crashes, and what nodes log about them matters only where a test fails
    silent: "passed-only",
    slowTestThreshold: 5_000,
    testTimeout: 120_000,
    hookTimeout: 120_000,
    // a test that passes only at the second attempt is a failing test
    retry: 0
  }
})
