// package.json declares `"sideEffects": false`, so a bundler may drop each module whose exports a program doesn't use.
import { readFileSync } from "node:fs"
import { join } from "node:path"
import ts from "typescript"
import { expect, it } from "vitest"
import { readTree } from "../../scripts/architecture.ts"
import { root } from "../../scripts/run.ts"

/** Bundlers always keep the entry point of a program. `adapters/cli/mod.ts` acts only if it is one. */
const PROGRAMS = ["adapters/cli/main.ts", "adapters/cli/mod.ts", "adapters/observe/page/browser/main.tsx"]

/** Calls that change their first argument. */
const MUTATION = /^(?:Object\.(?:setPrototypeOf|defineProperty)|(?:View|Collection|Index|Log)\.of)\(\s*(\w+)/

/** Returns the top-level statements of a module that may change something outside the module. */
const sideEffectsIn = (path: string, text: string): ReadonlyArray<string> => {
  const changesOwnValue = (code: string): boolean =>
    new RegExp(`^(export )?(const|class|function) ${MUTATION.exec(code)?.[1]}\\b`, "m").test(text)
  const isHarmless = (statement: ts.Statement): boolean => {
    if (ts.isImportDeclaration(statement)) return statement.importClause !== undefined
    if (!ts.isVariableStatement(statement)) {
      return ts.isDeclarationStatement(statement) || changesOwnValue(statement.getText())
    }
    return statement.declarationList.declarations.map(({ initializer }) => initializer?.getText() ?? "")
      .every((code) => !MUTATION.test(code) || changesOwnValue(code))
  }
  return ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true).statements
    .filter((statement) => !isHarmless(statement)).map((statement) => `${path}: ${statement.getText()}`)
}

it.each(['import "./polyfill.ts"', "registry.set(key, value)", 'const Text = View.of(Imported, "Text")'])(
  "%s counts as a side effect",
  (code) => expect(sideEffectsIn("a.ts", code)).toHaveLength(1)
)

it("no module of the package has a side effect", () => {
  expect(JSON.parse(readFileSync(join(root, "package.json"), "utf8")).sideEffects).toBe(false)
  const modules = [...readTree(root)].filter(([path]) =>
    /^(mod|src\/.*|adapters\/.*)\.tsx?$/.test(path) && !PROGRAMS.includes(path)
  )
  expect(modules.length).toBeGreaterThan(500)
  expect(modules.flatMap(([path, text]) => sideEffectsIn(path, text))).toEqual([])
})
