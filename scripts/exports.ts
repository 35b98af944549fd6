// Lists what the package exports, by the syntax of its files, since a type checker takes seconds to start.
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { dirname, join as joinPath } from "node:path/posix"
import ts from "typescript"
import { root } from "./run.ts"

/** A value or a type that programs can import. */
export interface Export {
  /** With its namespace, if it has one: `Process.make`. */
  readonly name: string
  /** The place of its declaration: `src/Process.ts:12`. */
  readonly where: string
  /** The text of its docstring, without tags. */
  readonly comment: string
}

const read = (path: string): string => readFileSync(join(root, path), "utf8")

const namesOf = (statement: ts.Statement): ReadonlyArray<string> =>
  ts.isVariableStatement(statement)
    ? statement.declarationList.declarations.map(({ name }) => name.getText())
    : [(statement as ts.DeclarationStatement).name?.text ?? []].flat()

const declaredBy = (statement: ts.Statement): ReadonlyArray<Export> => {
  const file = statement.getSourceFile()
  const where = `${file.fileName}:${file.getLineAndCharacterOfPosition(statement.getStart()).line + 1}`
  // a comment before an empty line is about the file
  const docstring = ts.getJSDocCommentsAndTags(statement).find(({ end }) => end + 1 === statement.getStart())
  return namesOf(statement).map((name) => ({
    name,
    where,
    comment: ts.getTextOfJSDocComment(docstring?.comment) ?? ""
  }))
}

const exportsFrom = (specifier: ts.Expression): ReadonlyArray<Export> =>
  exportsOf(joinPath(dirname(specifier.getSourceFile().fileName), (specifier as ts.StringLiteral).text))

/** The exports that a clause such as `{ a as b }` or `* as c` selects, under their new names. */
const selected = (
  all: ReadonlyArray<Export>,
  clause: ts.NamedExportBindings | ts.NamedImportBindings | undefined
): ReadonlyArray<Export> => {
  if (clause === undefined) return all
  if ("name" in clause) return all.map((one) => ({ ...one, name: `${clause.name.text}.${one.name}` }))
  return clause.elements.flatMap(({ name, propertyName = name }) =>
    all.filter((one) => one.name.split(".")[0] === propertyName.text)
      .map((one) => ({ ...one, name: one.name.replace(propertyName.text, name.text) }))
  )
}

/** The declarations and imports of a file that its `export { … }` may refer to. */
const inScopeOf = (clause: ts.NamedExports): ReadonlyArray<Export> => {
  const names = clause.elements.map(({ name, propertyName = name }) => propertyName.text)
  return clause.getSourceFile().statements.flatMap((statement) => {
    if (!ts.isImportDeclaration(statement)) return declaredBy(statement)
    const bindings = statement.importClause?.namedBindings
    const isUsed = bindings?.getText().split(/\W+/).some((name) => names.includes(name))
    return isUsed ? selected(exportsFrom(statement.moduleSpecifier), bindings) : []
  })
}

const exportsOf = (path: string): ReadonlyArray<Export> =>
  ts.createSourceFile(path, read(path), ts.ScriptTarget.Latest, true).statements.flatMap((statement) => {
    if (!ts.isExportDeclaration(statement)) return /^export /.test(statement.getText()) ? declaredBy(statement) : []
    const { exportClause, moduleSpecifier } = statement
    const all = moduleSpecifier ? exportsFrom(moduleSpecifier) : inScopeOf(exportClause as ts.NamedExports)
    return selected(all, exportClause)
  })

/** The exports of all entries of the package. */
export const packageExports = (): ReadonlyArray<Export> =>
  Object.values<string>(JSON.parse(read("package.json")).exports).filter((path) => path.endsWith(".ts"))
    .flatMap((path) => exportsOf(joinPath(path)))
