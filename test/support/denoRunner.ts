/**
 * Imports test files faster on Deno. For each import of an unknown module, Deno copies the graph of all known modules,
 * which takes longer than most files' tests. This runner therefore adds a whole suite to that graph in one step.
 */
import { relative } from "node:path"
import { fileURLToPath, pathToFileURL } from "node:url"
import { TestRunner } from "vitest"
import { suiteOf, testFiles } from "../suites.ts"

/** Adding a suite takes up to a second, so a worker does that only when it has had this many files. */
const MANY_FILES = 30

const root = new URL("../../", import.meta.url)
let importCount = 0

/** Deno analyses the imports of the generated module, but runs none of them, since nothing calls its function. */
const addSuiteToGraph = (path: string): Promise<unknown> => {
  const suite = suiteOf(relative(fileURLToPath(root), path))
  const imports = testFiles().filter((file) => suiteOf(file) === suite)
    .map((file) => `import(${JSON.stringify(new URL(file, root).href)})`)
  return import(`data:text/javascript,${encodeURIComponent(`() => [${imports.join()}]`)}`)
}

export default class DenoRunner extends TestRunner {
  /** Unlike vitest's own method, this one appends no query to the path, which would make the module unknown again. */
  override async importFile(path: string): Promise<unknown> {
    if (++importCount === MANY_FILES) await addSuiteToGraph(path)
    return import(pathToFileURL(path).href)
  }
}
