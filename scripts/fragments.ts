// Completes the short examples of docstrings, which are marked `ts fragment`, to programs. Each fragment gets its imports,
// including those from `counters.ts`, the example at the top of src/Sworm.ts. The rest depends on the fragment:
//
//   declares `CounterLive`      a test cluster starts, calls and deletes a process with that implementation
//   has `yield*` and `cluster`  it is the body of a test in that cluster
//   has `yield*` and `self`     it is the body of a handler
//   has `yield*` otherwise      it runs on the node `a`, with `counters` and the four services
//   has `await`, or none above  it is a module
//
// The cluster has a counter named `visits`, and a second node only if the fragment mentions "b".
import { apiModules } from "./apiModules.ts"

/** The folder of `counters.ts` among the examples of the docstrings. */
export const FRAGMENT_FOLDER = "src/Sworm"

const importsFrom = (source: string, names: ReadonlyArray<string>): ReadonlyArray<readonly [string, string]> =>
  names.map((name) => [name, `import { ${name} } from "${source}"`])

const imports: ReadonlyMap<string, string> = new Map([
  ...importsFrom("effect", [
    "Console",
    "Cron",
    "Effect",
    "Exit",
    "Layer",
    "Option",
    "Ref",
    "Schedule",
    "Schema",
    "Stream"
  ]),
  ...importsFrom("effect/rpc", ["Rpc"]),
  ...apiModules.flatMap(({ name, statement }) => statement === undefined ? [] : [[name, statement] as const]),
  ...importsFrom("./counters.ts", ["Counter", "CounterLive", "Counters", "Guests", "Live", "Total", "handlers", "init"])
])

const services: ReadonlyMap<string, string> = new Map([
  ["counters", "const counters = yield* Counters"],
  ["guests", "const guests = yield* Guests"],
  ["registry", "const registry = yield* Registry.Registry"],
  ["supervisor", "const supervisor = yield* Supervisor.Supervisor"],
  ["membership", "const membership = yield* Membership.Membership"],
  ["handoff", "const handoff = yield* Handoff.Handoff"]
])

/** The words of the code that are neither properties nor its own constants. */
const freeNamesOf = (code: string): ReadonlyArray<string> =>
  [...new Set(code.match(/(?<!\w\.)\b\w+/g))].filter((name) => !code.includes(`const ${name} `))

const withDeclarations = (declarations: ReadonlyMap<string, string>, code: string): string =>
  [...freeNamesOf(code).flatMap((name) => declarations.get(name) ?? []), code].join("\n")

/** The nodes of a test cluster print nothing, so the program has to fail for their warnings. */
const inCluster = (body: string): string =>
  `const program = Layer.merge(
Layer.provide(Counters.layer, CounterLive),
Guests.layerClient
)
const nodes = ${body.includes('"b"') ? '["a", "b"]' : '["a"]'}
await TestCluster.run(program, { nodes }, function* (cluster) {
yield* cluster.client(Counters).register("visits", Counter, { start: 0 })
${body}
if (cluster.warnings.length > 0) throw new Error(cluster.warnings.join("\\n"))
})
`

const onNode = (body: string): string =>
  inCluster(`yield* cluster.on("a", Effect.scoped(Effect.gen(function* () {
${withDeclarations(services, body)}
})))`)

const CALL = 'yield* counters.client(Counter, "visits").Add({ by: 1 })'

const inHandler = (body: string): string =>
  `const CounterLive = Counters.toLayer(Counter, {
init,
handlers: { Get: handlers.Get, Add: (_, self) => Effect.gen(function* () {
${body}
return 0
}) } })
${onNode(CALL)}`

const withSurroundings = (fragment: string): string => {
  if (fragment.includes("const CounterLive ")) return fragment + onNode(`${CALL}\nyield* counters.unregister("visits")`)
  const names = freeNamesOf(fragment)
  if (names.includes("await") || !names.includes("yield")) return fragment
  if (names.includes("cluster")) return inCluster(fragment)
  return names.includes("self") ? inHandler(fragment) : onNode(fragment)
}

/** Returns a module that runs the fragment. The fragment's lines are unchanged, so their width can still be checked. */
export const programOf = (fragment: string): string => withDeclarations(imports, withSurroundings(fragment))
