/** Executes the operations of clients, and checks their immediate results. */
import { Cause, Effect, Exit, Option, Stream } from "effect"
import { Handoff, Membership, type SwormError } from "@sworm/sworm"
import type { Simulation } from "@sworm/sworm/testing"
import { others } from "./expected.ts"
import { performExtra } from "./extras.ts"
import { type Node, type Services, sworm, typeOf } from "./nodes.ts"
import type { Operation, Together } from "./operations.ts"
import { type AnyError, type Asked, isUnknown, type Oracle, type Outcome } from "./oracle.ts"

type World = Simulation.World<Services, unknown>
type Client = Effect.Success<ReturnType<typeof sworm>>

/** How long the calls of clients may take. */
export const CALL_MS = 2000

/** Close enough to overtake each other, now and then so far apart that much happens to the process meanwhile. */
const pauseAfter = (message: number): number => message % 4 === 0 ? 100 : 2

/** Checks that a client finds a name that it has registered, and doesn't find one that it has ended. */
const findsOwn = (client: Client, oracle: Oracle, asked: Asked) =>
  Effect.map(client.running().whereis(asked.operation.name), (found) => {
    const { node, operation: { _tag: tag, name } } = asked
    if (Option.isSome(found) === (tag === "Register") || isContested(oracle, asked)) return
    const what = tag === "Register" ? "registered" : "unregistered"
    oracle.violation(`read-your-writes: "${name}" was ${what} at "${node.id}", which still thinks otherwise`)
  })

/** Like `findsOwn`, unless the process's node has died before `register` returned: the name then awaits its failover. */
const findsRegistered = (client: Client, oracle: Oracle, asked: Asked, { node }: SwormError.ProcessRef) =>
  Effect.gen(function* () {
    const members = yield* (yield* Membership.Membership).members
    if (members.some(({ id, status }) => id === node && status !== "dead")) yield* findsOwn(client, oracle, asked)
  })

const perform = (operation: Exclude<Operation, Together>, oracle: Oracle, asked: Asked) =>
  Effect.gen(function* () {
    const client = yield* sworm(operation.sworm)
    const type = typeOf(operation.sworm)
    const { name } = operation
    switch (operation._tag) {
      case "Register": {
        const ref = yield* client.register(name, type, { asked: asked.id }, { metadata: asked.id })
        yield* findsRegistered(client, oracle, asked, ref)
        return ref.epoch
      }
      case "Unregister": {
        const entry = yield* client.running().entry(name)
        asked.ends = Option.getOrUndefined(entry)?.metadata as number | undefined
        yield* client.unregister(name)
        return yield* findsOwn(client, oracle, asked)
      }
      case "Add":
        for (const message of operation.messages) {
          yield* client.client(type, name, { timeout: CALL_MS }).Add({ message })
          oracle.answers(message)
        }
        return undefined
      case "Cast":
        for (const message of operation.messages) {
          const cast = oracle.casting(message, asked.node)
          yield* client.cast(type, name, "Add", { message })
          oracle.hasCast(cast)
          yield* Effect.sleep(pauseAfter(message))
        }
        return undefined
      case "Slow":
        return yield* Effect.tap(
          client.client(type, name, { timeout: CALL_MS }).Slow({ message: operation.message }),
          () => Effect.sync(() => oracle.answers(operation.message))
        )
      case "Crash":
        return yield* client.client(type, name, { timeout: CALL_MS }).Crash()
      case "Move": {
        const handoff = yield* Handoff.Handoff
        return yield* handoff.move(operation.sworm, name, operation.to)
      }
      case "Command": {
        const handoff = yield* Handoff.Handoff
        return operation.name === "drain"
          ? yield* Stream.runDrain(handoff.drain({ node: operation.to }))
          : yield* handoff[operation.name](operation.to)
      }
      case "Forget":
        return yield* client.unregister(name)
      case "Join":
        return yield* client.join(operation.group, name)
      case "Leave":
        return yield* client.leave(operation.group, name)
      case "Alias":
        return yield* client.alias(operation.alias, name)
      case "Put":
        return yield* client.putMeta(name, operation.value)
      default:
        return yield* performExtra(operation, oracle, asked.id)
    }
  })

/** Whether a client has requested the opposite meanwhile, or two registrations exist: then either result is correct. */
const isContested = (oracle: Oracle, { ends, id, operation: { _tag: tag, name, sworm }, sinceMs }: Asked): boolean =>
  // without its quorum a name is registered, and runs when there is one again
  sworm === "Guarded" || (tag === "Unregister" && others(oracle, sworm, name, ends).length > 0) ||
  oracle.asked.some((other) =>
    other.id !== id && other.operation.sworm === sworm && other.operation.name === name &&
    (other.operation._tag === "Register" || other.operation._tag === "Unregister") &&
    (other.endedMs === undefined || other.endedMs >= sinceMs || isUnknown(other.outcome))
  )

const outcomeOf = (exit: Exit.Exit<unknown, AnyError>): Outcome => {
  if (Exit.isSuccess(exit)) return { _tag: "Done", value: exit.value }
  const error = Cause.findErrorOption(exit.cause)
  return Option.isSome(error)
    ? { _tag: "Failed", error: error.value }
    : { _tag: "Died", detail: Cause.pretty(exit.cause) }
}

/** The others that a node sees alive. */
const seenBy = (world: World, node: Node): ReadonlyArray<string> => {
  const members = world.look(node, Effect.flatMap(Membership.Membership, ({ members }) => members)) ?? []
  const living = members.filter(({ id, status }) => id !== node.id && status !== "dead" && status !== "left")
  return living.map(({ id }) => id)
}

export const isAlone = (world: World, node: Node): boolean => seenBy(world, node).length === 0

/** Whether the name runs on a node that this one doesn't see alive. */
const isBeyond = (world: World, node: Node, { name, sworm: id }: Operation): boolean => {
  const seen = seenBy(world, node)
  return world.ready.some((other) => {
    if (other.id === node.id || seen.includes(other.id)) return false
    const ref = world.look(other, Effect.flatMap(sworm(id), (client) => client.running().whereis(name)))
    return ref !== undefined && Option.isSome(ref) && ref.value.node === other.id
  })
}

/** Performs an operation on many names at once, and returns the results in order. */
const performTogether = (does: Together["does"], all: ReadonlyArray<Asked>, oracle: Oracle) =>
  Effect.gen(function* () {
    const { operation: { sworm: id } } = all[0]!
    const client = yield* sworm(id)
    if (does === "Register") {
      const wanted = all.map(({ id, operation: { name } }) => ({ name, args: { asked: id }, metadata: id }))
      const outcomes = yield* client.registerAll(typeOf(id), wanted)
      for (const [i, { exit }] of outcomes.entries()) {
        if (Exit.isSuccess(exit)) yield* findsRegistered(client, oracle, all[i]!, exit.value)
      }
      return outcomes.map(({ exit }) => Exit.map(exit, ({ epoch }) => epoch))
    }
    for (const asked of all) {
      const entry = yield* client.running().entry(asked.operation.name)
      asked.ends = Option.getOrUndefined(entry)?.metadata as number | undefined
    }
    const exits = (yield* client.unregisterAll(all.map(({ operation }) => operation.name))).map(({ exit }) => exit)
    for (const [i, exit] of exits.entries()) if (Exit.isSuccess(exit)) yield* findsOwn(client, oracle, all[i]!)
    return exits
  })

/** Asks a node for something; nothing when the node does not run. */
export const ask = (world: World, oracle: Oracle, at: string, operation: Operation): void => {
  const node = world.nodes.get(at)
  if (node === undefined || node.machine.isDead || node.machine.isHeld || node.leaving !== undefined) return
  if (node.services === undefined) return
  const begin = (operation: Operation): Asked => {
    const asked: Asked = {
      id: oracle.asked.length,
      node,
      operation,
      sinceMs: world.timeline.nowMs,
      endedMs: undefined,
      outcome: undefined,
      wasAlone: false,
      wasBeyond: false,
      ends: undefined
    }
    oracle.asked.push(asked)
    world.trace.note(world.timeline.nowMs, `#${asked.id} ${at}: ${JSON.stringify(operation)}`)
    return asked
  }
  const end = (asked: Asked, exit: Exit.Exit<unknown, AnyError>): void => {
    asked.endedMs = world.timeline.nowMs
    asked.outcome = outcomeOf(exit)
    asked.wasAlone = isAlone(world, node)
    asked.wasBeyond = asked.operation._tag === "Renew" && Exit.isFailure(exit) && isBeyond(world, node, asked.operation)
    world.trace.note(world.timeline.nowMs, `#${asked.id} ${describe(asked.outcome)}`)
  }
  if (operation._tag === "Together") {
    const { does, name, others, sworm } = operation
    const all = [name, ...others].map((name) => begin({ _tag: does, sworm, name }))
    const asking = performTogether(does, all, oracle) as Effect.Effect<
      ReadonlyArray<Exit.Exit<unknown, AnyError>>,
      never,
      Services
    >
    return void world.run(
      at,
      Effect.onExit(asking, (exit) =>
        Effect.sync(() => {
          for (const [i, asked] of all.entries()) end(asked, Exit.isSuccess(exit) ? exit.value[i]! : exit)
        }))
    )
  }
  const asked = begin(operation)
  world.run(
    at,
    Effect.onExit(
      perform(operation, oracle, asked) as Effect.Effect<unknown, AnyError, Services>,
      (exit) => Effect.sync(() => end(asked, exit))
    )
  )
}

export const describe = (outcome: Outcome): string =>
  outcome._tag === "Done"
    ? `done ${JSON.stringify(outcome.value ?? null)}`
    : outcome._tag === "Failed"
    ? `failed ${outcome.error._tag}: ${outcome.error.message}`
    : `died ${outcome.detail}`
