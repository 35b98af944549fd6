import { readFileSync } from "node:fs"
import { availableParallelism } from "node:os"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { defineConfig, type Plugin } from "vitest/config"
import { BaseSequencer, type TestSpecification } from "vitest/node"

const { exports } = JSON.parse(readFileSync(new URL("package.json", import.meta.url), "utf8")) as {
  exports: Record<string, string>
}
const sources = new Map(
  Object.entries(exports).map((
    [subpath, file]
  ) => [`@sworm/sworm${subpath.slice(1)}`, fileURLToPath(new URL(file, import.meta.url)).replaceAll("\\", "/")])
)

/** Makes Vite resolve "@sworm/sworm" to the source of this checkout, as the runtimes and TypeScript do. */
const ownPackage: Plugin = { name: "own-package", enforce: "pre", resolveId: (id) => sources.get(id) }

/**
 * These files call `vi.mock` or `vi.resetModules`, and therefore need Vite's module runner. The runtime imports the other
 * files itself, which is faster, and is how users load Sworm.
 */
const TRANSFORMED_FILES = [
  "test/copies/copies.long.test.ts",
  "test/adapters/observe/programFiles.real.test.ts",
  "test/adapters/setup/routes.long.test.ts"
]

/**
 * Quick tests with real I/O get workers of their own. They read the program's metrics and warnings, which simulated
 * nodes also write, and their real timers must not fire during a simulation.
 */
const IO_FILES = "test/**/*.io{,.portable}.test.ts"

const NATIVE_IMPORTS = { viteModuleRunner: false, nodeLoader: false }

/**
 * Runs the files in the order of their paths, so that a run can be repeated. By default, earlier runs decide the order.
 * The files of a project stay together, because a worker serves only one project.
 */
class InOrder extends BaseSequencer {
  override sort(files: Array<TestSpecification>): Promise<Array<TestSpecification>> {
    const keyOf = ({ moduleId, project }: TestSpecification): string => `${project.name} ${moduleId}`
    return Promise.resolve(files.toSorted((a, b) => keyOf(a) < keyOf(b) ? -1 : 1))
  }
}

export default defineConfig({
  plugins: [ownPackage],
  test: {
    projects: [
      {
        test: {
          name: "native",
          include: ["test/**/*.test.ts"],
          exclude: [...TRANSFORMED_FILES, IO_FILES],
          experimental: NATIVE_IMPORTS,
          ..."Deno" in globalThis ? { runner: "test/support/denoRunner.ts" } : {}
        }
      },
      { test: { name: "io", include: [IO_FILES], experimental: NATIVE_IMPORTS } },
      { test: { name: "transformed", include: TRANSFORMED_FILES } }
    ],
    // a claim that is written against the rules of `src/protocol/rules/claimTransitions.ts` ends the test
    env: { SWORM_STRICT: "1" },
    // Bun cannot run vitest's forks, Deno cannot run its threads
    pool: "Bun" in globalThis ? "threads" : "forks",
    // `scripts/test/stages.ts` sets this variable, because vitest doesn't pass `--execArgv` on to projects.
    execArgv: JSON.parse(process.env["SWORM_WORKER_FLAGS"] ?? "[]") as Array<string>,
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
