/** The program of each node: append-only lists without a database and without `resolveConflict`. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Placement, Process, Sworm } from "@sworm/sworm"
import { CLIENT_NODE, type Setup } from "./plan.ts"

export const Values = Schema.Array(Schema.Int)
export type Values = typeof Values.Type
export const protocol = [
  Rpc.make("Append", { payload: { value: Schema.Int }, success: Values }),
  Rpc.make("Read", { success: Values })
] as const

export const Kept = Process.make("Kept", { state: Values, protocol })
/** Has a `run` and a `beginHandoff`, so it moves alone, whereas the other lists can move in batches. */
export const Busy = Process.make("Busy", { state: Values, protocol })
/** Has no snapshots, which makes it cheap enough for a thousand names. */
const Plain = Process.make("Plain", { state: Values, protocol, snapshot: false })
const processes = [Kept, Busy, Plain] as const

export const namesOf = (prefix: "kept" | "busy" | "late" | "plain" | "idle", count: number): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, at) => `${prefix}-${at}`)

export const hasSnapshots = (name: string): boolean => !/^(plain|idle)-/.test(name)

/** What the code of the lists reports to the simulation. */
export interface Probe {
  readonly onInit: (name: string, isEmpty: boolean) => void
  /** Returns how long the handler that begins has to wait before it returns. */
  readonly delayMs: () => number
  /** `value` is that of an append. */
  readonly onHandler: (name: string, epoch: number, value: number | undefined) => void
  /** Returns the function to call when `run` has ended. */
  readonly onRun: (name: string, epoch: number) => () => void
  readonly onFreeze: () => void
}

interface ListSelf {
  readonly name: string
  readonly epoch: number
  readonly state: Ref.Ref<Values>
}

export const codeOf = (probe: Probe) => {
  const work = ({ epoch, name, state }: ListSelf, value?: number) =>
    Effect.suspend(() => {
      probe.onHandler(name, epoch, value)
      return Ref.updateAndGet(state, (values) => value === undefined ? values : [...values, value])
    })
  const handle = (self: ListSelf, value?: number) => {
    const delayMs = probe.delayMs()
    return delayMs === 0 ? work(self, value) : Effect.tap(work(self, value), Effect.sleep(delayMs))
  }
  return {
    init: ({ handoff, name }: { readonly handoff: Values | undefined; readonly name: string }) =>
      Effect.sync((): Values => {
        probe.onInit(name, handoff === undefined)
        return []
      }),
    handlers: {
      Append: ({ value }: { readonly value: number }, self: ListSelf) => handle(self, value),
      Read: (_: unknown, self: ListSelf) => handle(self)
    }
  }
}

export const busyCodeOf = (probe: Probe) => ({
  ...codeOf(probe),
  run: ({ epoch, name }: ListSelf) =>
    Effect.acquireUseRelease(
      Effect.sync(() => probe.onRun(name, epoch)),
      () => Effect.never,
      (end) => Effect.sync(end)
    ),
  beginHandoff: ({ state }: Pick<ListSelf, "state">) =>
    Effect.andThen(Effect.sync(probe.onFreeze), Effect.map(Ref.get(state), Handoff.resume))
})

/** Declares the sworm of a configuration. Returns the layers of its nodes, and the operations of its clients. */
export const programOf = (setup: Setup) => {
  const options = setup === "keepAll" ? { placement: Placement.keepAll() } : {}
  class Lists extends Sworm.Service<Lists>()("Lists", { processes, ...options }) {}

  const layer = (probe: Probe) =>
    Layer.provide(Lists.layer, [
      Lists.toLayer(Kept, codeOf(probe)),
      Lists.toLayer(Plain, codeOf(probe)),
      Lists.toLayer(Busy, busyCodeOf(probe))
    ])

  /** Appends a value, or reads the list if there is no value. The first call of a name registers the name. */
  const call = (name: string, value: number | undefined): Effect.Effect<Values, unknown, Lists> =>
    Effect.flatMap(Lists, (lists) => {
      const list = name.startsWith("busy-")
        ? lists.ensure(Busy, name, {})
        : hasSnapshots(name)
        ? lists.ensure(Kept, name, {})
        : lists.ensure(Plain, name, {})
      return value === undefined ? list.Read() : list.Append({ value })
    })

  const isHost = (node: string): boolean => node !== CLIENT_NODE
  return {
    call,
    isHost,
    canCall: (_node: string, _name: string): boolean => true,
    layerOf: (node: string, probe: Probe) => isHost(node) ? layer(probe) : Lists.layerClient
  }
}

export type Program = ReturnType<typeof programOf>
export type Lists = Effect.Services<ReturnType<Program["call"]>>
