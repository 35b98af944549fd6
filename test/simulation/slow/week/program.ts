/** The programs of a week, which differ in the sworms and types that they host. Each of them calls both sworms. */
import { Effect, Layer } from "effect"
import { Process, Sworm } from "@sworm/sworm"
import { Busy, busyCodeOf, codeOf, Kept, type Probe, type Program, protocol, Values } from "../program.ts"
import type { Part } from "./plan.ts"

const Newer = Process.make("Newer", { state: Values, protocol })
const Extra = Process.make("Extra", { state: Values, protocol })
const Stateless = Process.make("Stateless", { protocol: [] })

class OldLists extends Sworm.Service<OldLists>()("Lists", { processes: [Kept, Busy] }) {}
class Lists extends Sworm.Service<Lists>()("Lists", { processes: [Kept, Busy, Newer] }) {}
class OldExtras extends Sworm.Service<OldExtras>()("Extras", { processes: [Stateless] }) {}
class Extras extends Sworm.Service<Extras>()("Extras", { processes: [Stateless, Extra] }) {}

/** The part that gives each sworm a majority. A node with that part is a host in the sense of the rules for votes. */
export const VOTING_PARTS = { Lists: "Lists", Extras: "Extra" } as const satisfies Record<string, Part>
export type SwormId = keyof typeof VOTING_PARTS

/** The beginnings of the names of each part's lists. */
export const PREFIXES: Readonly<Record<Part, ReadonlyArray<string>>> = {
  Lists: ["kept", "busy"],
  Newer: ["newer"],
  Stateless: [],
  Extra: ["extra"]
}

export const partOf = (name: string): Part =>
  name.startsWith("newer-") ? "Newer" : name.startsWith("extra-") ? "Extra" : "Lists"

export const swormOf = (name: string): SwormId => partOf(name) === "Extra" ? "Extras" : "Lists"

const listsOf = (parts: ReadonlyArray<Part>, probe: Probe) => {
  if (!parts.includes("Lists")) return Lists.layerClient
  return parts.includes("Newer")
    ? Layer.provide(Lists.layer, [
      Lists.toLayer(Kept, codeOf(probe)),
      Lists.toLayer(Busy, busyCodeOf(probe)),
      Lists.toLayer(Newer, codeOf(probe))
    ])
    : Layer.provide(OldLists.layer, [OldLists.toLayer(Kept, codeOf(probe)), OldLists.toLayer(Busy, busyCodeOf(probe))])
}

const extrasOf = (parts: ReadonlyArray<Part>, probe: Probe) => {
  if (parts.includes("Extra")) {
    return Layer.provide(Extras.layer, [
      Extras.toLayer(Stateless, { init: () => Effect.void, handlers: {} }),
      Extras.toLayer(Extra, codeOf(probe))
    ])
  }
  return parts.includes("Stateless")
    ? Layer.provide(OldExtras.layer, OldExtras.toLayer(Stateless, { init: () => Effect.void, handlers: {} }))
    : Extras.layerClient
}

const call = Effect.fnUntraced(function* (name: string, value: number | undefined) {
  const [lists, extras] = [yield* Lists, yield* Extras]
  const list = name.startsWith("extra-")
    ? extras.ensure(Extra, name, {})
    : name.startsWith("newer-")
    ? lists.ensure(Newer, name, {})
    : name.startsWith("busy-")
    ? lists.ensure(Busy, name, {})
    : lists.ensure(Kept, name, {})
  return yield* value === undefined ? list.Read() : list.Append({ value })
})

/** The casts are safe, because all declarations of a sworm share its key, and `canCall` excludes the unknown types. */
export const programOf = (partsOf: (node: string) => ReadonlyArray<Part>): Program => ({
  call: call as unknown as Program["call"],
  isHost: (node) => partsOf(node).includes("Lists"),
  canCall: (node, name) => {
    const parts = partsOf(node)
    return parts.includes(partOf(name)) || !parts.includes(swormOf(name) === "Lists" ? "Lists" : "Stateless")
  },
  layerOf: (node, probe) =>
    Layer.mergeAll(
      listsOf(partsOf(node), probe) as ReturnType<Program["layerOf"]>,
      extrasOf(partsOf(node), probe) as unknown as ReturnType<Program["layerOf"]>
    )
})
