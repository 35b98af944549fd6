// Each copy of Sworm has its own module-level state, symbols and classes. Whoever adds one has to decide whether to share it.
import ts from "typescript"
import { expect, it } from "vitest"
import { readTree } from "../../scripts/architecture.ts"
import { root } from "../../scripts/run.ts"
import { UNSHARED_CLASSES, UNSHARED_STATE } from "./unshared.ts"

const ADVICE = 'See "Copies of Sworm" in docs/internals/development.md'

const modules = [...readTree(root)].filter(([path]) => /^(src|adapters)\/(?!observe\/page\/).*\.ts$/.test(path))

const matchesOf = (pattern: RegExp): ReadonlyArray<string> =>
  modules.flatMap(([, text]) => Array.from(text.matchAll(pattern), (match) => match[1]!))

const createsState = (node: ts.Node): boolean => {
  if (ts.isFunctionLike(node)) return false
  // A map or a set that is created with its entries is a constant table.
  if (ts.isNewExpression(node) && /(Map|Set)$/.test(node.expression.getText())) return !node.arguments?.length
  if (ts.isCallExpression(node) && /^Symbol$|memoize$/.test(node.expression.getText())) return true
  return ts.forEachChild(node, createsState) === true
}

const isState = ({ initializer, parent, type }: ts.VariableDeclaration | ts.PropertyDeclaration): boolean => {
  if (initializer === undefined || parent.flags & ts.NodeFlags.Let) return ts.isVariableDeclarationList(parent)
  const typeText = type?.getText() ?? ""
  if (typeText.startsWith("Readonly")) return false
  return createsState(initializer) || (/^(Array|Record)</.test(typeText) && /^(\[\]|\{\})$/.test(initializer.getText()))
}

const declarationsOf = (statement: ts.Statement): ReadonlyArray<ts.VariableDeclaration | ts.PropertyDeclaration> => {
  if (ts.isVariableStatement(statement)) return statement.declarationList.declarations
  return (ts.isClassDeclaration(statement) ? statement.members.filter(ts.isPropertyDeclaration) : [])
    .filter((member) => ts.getCombinedModifierFlags(member) & ts.ModifierFlags.Static)
}

/** Returns the names of a module's variables, mutable collections and unregistered symbols. */
const stateIn = (text: string): ReadonlyArray<string> =>
  ts.createSourceFile("module.ts", text, ts.ScriptTarget.Latest, true).statements.flatMap(declarationsOf)
    .filter((declaration) => !(ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Ambient))
    .filter(isState).map(({ name }) => name.getText())

it.each([
  "let a = 0",
  "const a = new WeakMap<object, string>()",
  "const a = { b: new Set() }",
  "const a: Array<string> = []",
  'export const a = Symbol("a")',
  "const a = Function.memoize(create)",
  "class A { static a = new Map() }"
])("%s counts as module-level state", (code) => expect(stateIn(code)).toEqual(["a"]))

it("all module-level state is either shared by copies or listed with a reason", () => {
  const found = modules.flatMap(([path, text]) => stateIn(text).map((name) => `${path} ${name}`))
  expect(found.sort(), ADVICE).toEqual(Object.values(UNSHARED_STATE).flat().sort())
})

const registeredClasses = [
  ...matchesOf(/(?<!\.)TaggedError<\s*\w+\s*>\(\)\(\s*"(\w+)"/g),
  ...matchesOf(/registerClass\(this, "(?!CallError")(\w+)"/g)
]

it("each class that is tested by identity is either registered or listed with a reason", () => {
  const declared = new Set(matchesOf(/^(?:export )?(?:abstract )?(?:class|const|function) ([A-Z]\w+)/gm))
  const found = new Set([
    ...matchesOf(/instanceof (?:\w+\.)?(\w+)/g).filter((name) => !registeredClasses.includes(name)),
    ...matchesOf(/\.constructor [!=]== (\w+)/g)
  ].filter((name) => declared.has(name)))
  expect([...found].sort(), ADVICE).toEqual(Object.values(UNSHARED_CLASSES).flat().sort())
})

it("no two shared values or registered classes have the same name", () => {
  const names = [...matchesOf(/sharedByCopies\(\s*"(.+?)"/g), ...registeredClasses]
  expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([])
})
