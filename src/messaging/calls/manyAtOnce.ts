/** Methods of a sworm's client that take many names: each name has a result of its own. */
import { Effect, Exit, Option } from "effect"
import type * as Process from "../../Process.ts"
import type { EnsureOutcome, Registry, UntilLiving } from "../../Registry.ts"
import type { StartRequest, Supervisor } from "../../Supervisor.ts"
import { InvalidInput, type ProcessRef, type RegisterError } from "../../SwormError.ts"
import type { Outcome, RegisterOptions, ToRegister } from "../../SwormClient.ts"
import { inSlices, mapInSlices } from "../../util/slices.ts"
import { holderOf } from "../../util/holderOf.ts"

export interface ManyParts {
  readonly sworm: string
  readonly registry: Registry
  readonly supervisor: Supervisor
  /** Throws `InvalidInput`. */
  readonly nameOf: (key: unknown) => string
  /** Throws `InvalidInput`. */
  readonly requestOf: (key: unknown, type: Process.Any, args: unknown, options: RegisterOptions) => StartRequest
}

type AnyToRegister = ToRegister<Process.Any, unknown>
type Outcomes<A, E> = Effect.Effect<ReadonlyArray<Outcome<unknown, A, E>>>

/** Applies an operation to all valid inputs; the others have failed already. */
const withAll = <Item, Read, A, E>(
  items: Iterable<Item>,
  nameOf: (item: Item) => unknown,
  read: (item: Item) => Read,
  act: (all: ReadonlyArray<Read>) => Effect.Effect<ReadonlyArray<Exit.Exit<A, E>>>
): Outcomes<A, E | InvalidInput> =>
  Effect.gen(function* () {
    const valid: Array<Read> = []
    const all = yield* mapInSlices([...items], (item): { name: unknown; exit?: Exit.Exit<A, E | InvalidInput> } => {
      try {
        valid.push(read(item))
        return { name: nameOf(item) }
      } catch (error) {
        return { name: nameOf(item), exit: error instanceof InvalidInput ? Exit.fail(error) : Exit.die(error) }
      }
    })
    const exits = yield* act(valid)
    let at = 0
    return yield* mapInSlices(all, ({ exit, name }) => ({ name, exit: exit ?? exits[at++]! }))
  })

/** The process that has refused a registration, or else its outcome. */
export const foundBy = (exit: Exit.Exit<ProcessRef, RegisterError>): ProcessRef | EnsureOutcome => {
  const error = Option.getOrUndefined(Exit.findErrorOption(exit))
  return (error && holderOf(error)) ?? exit as EnsureOutcome
}

/** A registry that is not the engine's is taken at its word. */
export const untilLivingIn = ({ untilLiving }: Registry): UntilLiving =>
  untilLiving ??
    ((_, all, find) => Effect.map(find(all), (found) => found.map((one) => Exit.isExit(one) ? one : Exit.succeed(one))))

export const manyAtOnce = ({ nameOf, registry, requestOf, supervisor, sworm }: ManyParts) => {
  const requests = <A, E>(
    type: Process.Any,
    processes: Iterable<AnyToRegister>,
    act: (all: ReadonlyArray<StartRequest>) => Effect.Effect<ReadonlyArray<Exit.Exit<A, E>>>
  ): Outcomes<A, E | InvalidInput> =>
    withAll(processes, ({ name }) => name, ({ args, name, ...options }) => requestOf(name, type, args, options), act)

  const find = Effect.fnUntraced(function* (all: ReadonlyArray<StartRequest>) {
    const found: Array<ProcessRef | EnsureOutcome> = []
    const missing: Array<number> = []
    for (const [at, { name }] of all.entries()) {
      const ref = yield* registry.whereis(sworm, name)
      if (Option.isSome(ref)) found[at] = ref.value
      else missing.push(at)
    }
    const started = yield* supervisor.startAll(missing.map((at) => all[at]!))
    for (const [i, exit] of started.entries()) found[missing[i]!] = foundBy(exit)
    return found
  })

  const ensure = (all: ReadonlyArray<StartRequest>) =>
    Effect.tap(untilLivingIn(registry)(sworm, all, find), (exits) =>
      inSlices(exits, (exit) => {
        if (exit._tag === "Success") registry.stored?.found?.(sworm, exit.value.name)
      }))

  return {
    registerAll: (type: Process.Any, processes: Iterable<AnyToRegister>) =>
      requests(type, processes, (all) => supervisor.startAll(all)),
    ensureAll: (type: Process.Any, processes: Iterable<AnyToRegister>) => requests(type, processes, ensure),
    unregisterAll: (names: Iterable<unknown>) =>
      withAll(names, (name) => name, nameOf, (all) => registry.unregisterAll(sworm, all))
  }
}
