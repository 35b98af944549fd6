// Reads the options of an interface, with their defaults, from its docstrings.
import { readFileSync } from "node:fs"
import { join } from "node:path"
import ts from "typescript"
import { root } from "../run.ts"

export interface Option {
  readonly name: string
  /** The first paragraph of the option's docstring, without the default. The API reference shows the others, too. */
  readonly text: string
  /** As the docstring states it; otherwise "required" or "none". */
  readonly default: string
}

/** A default, as a separate sentence or as a mark after one of several values. */
const DEFAULT = /\s*\bDefault:? (.+?)\.(?=\s|$)|(`[^`]+`) \(default\)/

/** The fields that a declaration has itself, also in the branches of a union; not those of its fields. */
const fieldsOf = (node: ts.Node): ReadonlyArray<ts.PropertySignature> => {
  if (ts.isPropertySignature(node)) return [node]
  const fields: Array<ts.PropertySignature> = []
  node.forEachChild((child) => void fields.push(...fieldsOf(child)))
  return fields
}

const optionOf = (field: ts.PropertySignature, file: ts.SourceFile): Option => {
  const [, comment = ""] = /\/\*\*(.*)\*\//s.exec(file.text.slice(field.pos, field.getStart(file))) ?? []
  const paragraphs = comment.replace(/^[ *]+/gm, "").split("\n\n").map((one) => one.replace(/\s+/g, " ").trim())
  const [text = ""] = paragraphs
  const [sentence = "", stated, marked] = DEFAULT.exec(paragraphs.join(" ")) ?? []
  const required = ts.isUnionTypeNode(field.parent.parent) ? "*one of these is required*" : "*required*"
  return {
    name: field.name.getText(file),
    text: (stated === undefined ? text : text.replace(sentence, "")).trim(),
    default: stated ?? marked ?? (field.questionToken === undefined ? required : "none")
  }
}

/** The options that the interface or type `name` declares itself; `path` is relative to the repository. */
export const optionsOf = (path: string, name: string): ReadonlyArray<Option> => {
  const file = ts.createSourceFile(path, readFileSync(join(root, path), "utf8"), ts.ScriptTarget.Latest, true)
  const declaration = file.statements.find((one) =>
    (ts.isInterfaceDeclaration(one) || ts.isTypeAliasDeclaration(one)) && one.name.text === name
  )
  if (declaration === undefined) throw new Error(`${path} doesn't declare ${name}: correct scripts/options/sections.ts`)
  return fieldsOf(declaration).map((field) => optionOf(field, file))
}

/** A table of the options of one or more interfaces, without those named in `omitted`. */
export const tableOf = (
  path: string,
  names: ReadonlyArray<string>,
  omitted: ReadonlyArray<string> = []
): string => {
  const rows = names.flatMap((name) => optionsOf(path, name)).filter(({ name }) => !omitted.includes(name))
    .map((option) => [`\`${option.name}\``, option.default, option.text].map((cell) => cell.replaceAll("|", "\\|")))
  return ["| option | default | meaning |", "| --- | --- | --- |", ...rows.map((row) => `| ${row.join(" | ")} |`)]
    .join("\n")
}

/** One table with the rows of several. */
export const joined = (first: string, ...others: ReadonlyArray<string>): string =>
  [first, ...others.flatMap((table) => table.split("\n").slice(2))].join("\n")
