/** The program of each node: append-only lists without a database and without `resolveConflict`. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Placement, Process, Sworm } from "@sworm/sworm"
import type { Setup } from "./plan.ts"

const Values = Schema.Array(Schema.Int)
type Values = typeof Values.Type
const protocol = [
  Rpc.make("Append", { payload: { value: Schema.Int }, success: Values }),
  Rpc.make("Read", { success: Values })
] as const

const Kept = Process.make("Kept", { state: Values, protocol })
/** Has a `run` and a `beginHandoff`, so it moves alone, whereas the other lists can move in batches. */
const Busy = Process.make("Busy", { state: Values, protocol })
/** Has no snapshots, which makes it cheap enough for a thousand names. */
const Plain = Process.make("Plain", { state: Values, protocol, snapshot: false })
const processes = [Kept, Busy, Plain] as const

export const namesOf = (prefix: "kept" | "busy" | "late" | "plain" | "idle", count: number): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, at) => `${prefix}-${at}`)

export const hasSnapshots = (name: string): boolean => /^(kept|busy|late)-/.test(name)

/** What the code of the lists reports to the simulation. */
export interface Probe {
  readonly onInit: (name: string, isEmpty: boolean) => void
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

const codeOf = (probe: Probe) => {
  const handle = ({ epoch, name, state }: ListSelf, value?: number) =>
    Effect.suspend(() => {
      probe.onHandler(name, epoch, value)
      return Ref.updateAndGet(state, (values) => value === undefined ? values : [...values, value])
    })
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

/** Declares the sworm of a configuration. Returns its layer, and the operations of its clients. */
export const programOf = (setup: Setup) => {
  const options = setup === "keepAll" ? { placement: Placement.keepAll() } : {}
  class Lists extends Sworm.Service<Lists>()("Lists", { processes, ...options }) {}

  const layer = (probe: Probe) =>
    Layer.provide(Lists.layer, [
      Lists.toLayer(Kept, codeOf(probe)),
      Lists.toLayer(Plain, codeOf(probe)),
      Lists.toLayer(Busy, {
        ...codeOf(probe),
        run: ({ epoch, name }) =>
          Effect.acquireUseRelease(Effect.sync(() => probe.onRun(name, epoch)), () =>
            Effect.never, (end) =>
            Effect.sync(end)),
        beginHandoff: ({ state }) =>
          Effect.andThen(Effect.sync(probe.onFreeze), Effect.map(Ref.get(state), Handoff.resume))
      })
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

  return { call, layer, layerClient: Lists.layerClient }
}

export type Program = ReturnType<typeof programOf>
export type Lists = Effect.Services<ReturnType<Program["call"]>>
