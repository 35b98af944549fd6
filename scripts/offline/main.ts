// Loads examples without a network and builds their layers: `node scripts/offline/main.ts <report> layers|stays-up <file> …`.
// The report is a JSON array with a list of problems for each file. Files are written only beside the report.
import { Cause, Context, Effect, Exit, Layer, Option, Scope } from "effect"
import { HttpRouter } from "effect/http"
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs"
import { dirname } from "node:path"
import process from "node:process"
import { setTimeout as sleep } from "node:timers/promises"
import { pathToFileURL } from "node:url"
import * as Gossip from "../../adapters/gossip/mod.ts"
import * as WebSocketTransport from "../../adapters/websocket/mod.ts"
import { goOffline } from "./network.ts"
import { type NamedLayer, recordLayers, takeLayers } from "./recording.ts"

/** A layer checks its options before it waits for a server, so one that hasn't failed by then has accepted them. */
const PATIENCE_MS = 1500
const LOAD_MS_MAX = 20_000

const [report = "", reason = "", ...files] = process.argv.slice(2)
let refusals = 0
goOffline(() => refusals++)
recordLayers()
process.chdir(dirname(report))
// examples read their own arguments
process.argv.length = 2

/** Services that the layer of an example may take for granted. Scopes stay open until this process ends. */
const surroundings = (): Layer.Layer<never, unknown> =>
  Layer.merge(Layer.provideMerge(Gossip.layer(), WebSocketTransport.layer({ listen: false })), HttpRouter.layer)

const isOfOptions = (error: unknown): boolean => {
  const { _tag, reason } = Object(error) as { _tag?: unknown; reason?: unknown }
  return ["InvalidInput", "ConfigError"].includes(String(_tag)) || ["Configuration", "Invalid"].includes(String(reason))
}

/** Builds a layer. A missing server, file or service is no problem: the example runs where those exist. */
const problemsOf = async ({ layer, name }: NamedLayer): Promise<ReadonlyArray<string>> => {
  const refusalsBefore = refusals
  const build = Effect.flatMap(
    Layer.build(surroundings()),
    (context) => Effect.provide(Layer.build(layer), context as Context.Context<unknown>)
  )
  const built = Effect.runPromiseExit(Scope.provide(build, Scope.makeUnsafe()))
  const exit = await Promise.race([built, sleep(PATIENCE_MS, Exit.void)])
  if (Exit.isSuccess<unknown, unknown>(exit)) return []
  const error = Cause.squash(exit.cause)
  const lacksServer = refusals > refusalsBefore && Option.isSome(Cause.findErrorOption(exit.cause)) &&
    !isOfOptions(error)
  return lacksServer || /ENOENT|Service not found/.test(String(error)) ? [] : [`${name}: ${error}`]
}

const exportedLayers = (module: object): ReadonlyArray<NamedLayer> =>
  Object.entries(module).flatMap(([name, layer]) => Layer.isLayer(layer) ? [{ name, layer }] : [])

/** Loads a file, and returns its layers and what is wrong so far. */
const load = async (file: string): Promise<{ layers: ReadonlyArray<NamedLayer>; problems: ReadonlyArray<string> }> => {
  let failure: string | undefined
  let module: object | undefined
  let isOver = false
  import(pathToFileURL(file).href).then((all: object) => module = all, (error) => failure = `it throws ${error}`)
    .finally(() => isOver = true)
  const layers: Array<NamedLayer> = []
  // the top-level await of a program that stays up never ends, but its layers are made before that
  for (let waited = 0; !isOver && waited < LOAD_MS_MAX && (reason === "layers" || layers.length === 0); waited += 20) {
    await sleep(20)
    layers.push(...takeLayers())
  }
  if (reason === "stays-up") await sleep(PATIENCE_MS)
  layers.push(...takeLayers())
  layers.push(...exportedLayers(module ?? {}).filter(({ layer }) => !layers.some((taken) => taken.layer === layer)))
  if (process.exitCode) failure ??= `it sets the exit code ${process.exitCode}`
  if (reason === "layers" && !isOver) failure ??= "it doesn't end: mark it `no-run stays-up`"
  // `Setup.start` has built its layers if the file has loaded
  const hasStarted = module !== undefined && /await Setup\.start\w*\(/.test(readFileSync(file, "utf8"))
  if (layers.length === 0 && !hasStarted) failure ??= "it makes no layer with an adapter of Sworm, and exports none"
  return { layers, problems: failure === undefined ? [] : [failure] }
}

const loaded: Array<Awaited<ReturnType<typeof load>>> = []
for (const file of files) loaded.push(await load(file))
// a program that stays up still has its SQLite file, on which `Setup` refuses a second node
process.chdir(mkdtempSync("again-"))
const problems = await Promise.all(
  loaded.map(async ({ layers, problems }) => [...problems, ...(await Promise.all(layers.map(problemsOf))).flat()])
)
writeFileSync(report, JSON.stringify(problems))
process.exit(0)
