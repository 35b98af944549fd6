/** Starts the import of an old store, and kills itself at one removal: `importer.ts PLACE REMOVAL before|after`. */
import { Effect, Layer } from "effect"
import process from "node:process"
import { layerNode, oldStoreOf, type Place } from "./nodes.ts"

const [place, fatalRemoval, when] = process.argv.slice(2).map((json) => JSON.parse(json)) as [Place, number, string]

const old = (await Effect.runPromise(oldStoreOf(place)))!
const kill = Effect.sync(() => void process.kill(process.pid, "SIGKILL"))
let removals = 0

const remove: typeof old.remove = (sworm, name) =>
  Effect.suspend(() => {
    if (sworm === "" || ++removals < fatalRemoval) return old.remove(sworm, name)
    // Concurrent removals wait for the kill.
    if (removals > fatalRemoval) return Effect.never
    return when === "before" ? kill : Effect.andThen(old.remove(sworm, name), kill)
  })

await Effect.runPromise(Effect.scoped(Layer.build(layerNode("killed", place, { importFrom: { ...old, remove } }))))
