/**
 * The lookups that see every registered process, whether it runs, waits for a node or sleeps. They wake no process. This
 * node's registry is read first, and the store only if the sworm has one and the registry can't settle the question.
 */
import { Effect, Exit, Option, Predicate, Stream } from "effect"
import { Method } from "../messaging/requests/table.ts"
import {
  collectRegistered,
  countRegistered,
  registeredEntry,
  registeredGroups,
  type RegisteredName
} from "../node/directory/registeredNames.ts"
import { compareText } from "../protocol/rules/ids.ts"
import type { Entry, FoundRef, Query, Registry } from "../Registry.ts"
import { Unavailable } from "../SwormError.ts"
import { immediate } from "../util/effect/effectInternals.ts"
import { mapInSlices, sortInSlices } from "../util/pacing/timeSlicing.ts"
import type { EngineParts } from "./engine.ts"
import { cannotWait, readSleepingName } from "./inspection/sleepingNames.ts"

type FoundEntry = Entry<unknown, FoundRef>

const CANNOT_WAIT_DETAIL = "a name may be in the store, for which Effect.runSync can't wait. Use Effect.runPromise"

const unavailable = (name: string, detail: string): Unavailable =>
  new Unavailable({ operation: `look for "${name}"`, detail })

/** Reads the stored record of a name or an alias, on this node or on a host that has the store. */
const readStored = Effect.fnUntraced(function* (engine: EngineParts, sworm: string, name: string) {
  const { durable, names } = engine
  const storeHosts = durable.storeHostsOf(sworm)
  const summary = durable.storesNamesOf(sworm)
    ? yield* readSleepingName(engine, sworm, name)
    : storeHosts.length === 0
    ? undefined
    : yield* Effect.catch(names.storeHosts.ask(storeHosts, Method.asleep, { sworm, name }), Effect.succeed)
  return typeof summary === "string" ? yield* unavailable(name, summary) : summary
})

/**
 * Whether a name is registered. Unlike the other lookups, this one also asks the name's registrar, and the node of a
 * durable process. The registry is checked before the store, so that a process that falls asleep between the two reads is
 * not missed.
 */
const exists = Effect.fnUntraced(function* (engine: EngineParts, sworm: string, name: string) {
  const { core: { parts: { directory }, initialSync }, lookups, names } = engine
  yield* initialSync.untilSyncedOrTimeout
  const problem = names.listing.whyIncomplete(sworm, "registered")
  if (problem !== undefined) return yield* unavailable(name, problem)
  const ref = directory.ref(sworm, name)
  // The response to a durable `stop` can arrive before its tombstone. The check brings this node up to date.
  const isChecked = ref !== undefined && engine.waker.isDurable(sworm) && !(yield* cannotWait)
  const stage = isChecked ? yield* engine.deletionChecks.stageOf(ref) : undefined
  if (stage === "stored") return false
  // If the tombstone can't arrive, as in an outage of a strict backend, the claim is outdated and only the store can tell.
  const isClaimOutdated = stage === "begun" && directory.ref(sworm, name)?.epoch === ref?.epoch
  if (!isClaimOutdated) {
    if (lookups.isKnown(sworm, name)) return true
    if (directory.isStored(sworm) && (yield* cannotWait)) return yield* unavailable(name, CANNOT_WAIT_DETAIL)
    if (yield* lookups.isInMemory(sworm, name)) return true
  }
  return (yield* readStored(engine, sworm, name)) !== undefined
})

/** Adds the reference to a registered name, which has a node only while its process runs. */
const withRef = (
  { core }: EngineParts,
  sworm: string,
  { groups, metadata, name, names, type }: RegisteredName
): FoundEntry => {
  const running = core.parts.directory.ref(sworm, name)
  // If the process doesn't run, its name may resolve as the alias of another process.
  const ref = running?.name === name ? running : { sworm, name, node: undefined, epoch: undefined }
  return { ref, type, metadata, groups, names }
}

const findSleeping = Effect.fnUntraced(function* (engine: EngineParts, sworm: string, name: string) {
  const problem = engine.names.listing.whyIncomplete(sworm, "registered") ??
    ((yield* cannotWait) ? CANNOT_WAIT_DETAIL : undefined)
  if (problem !== undefined) return yield* unavailable(name, problem)
  const stored = yield* readStored(engine, sworm, name)
  // The registry is read again, since the process may have woken meanwhile.
  return registeredEntry(engine.core.parts.directory, sworm, name) ??
    (stored && { ...stored, names: [stored.name, ...stored.aliases] })
})

const entry = (
  engine: EngineParts,
  sworm: string,
  name: string
): Effect.Effect<Option.Option<FoundEntry>, Unavailable> =>
  engine.core.initialSync.readWhenSynced(() => registeredEntry(engine.core.parts.directory, sworm, name)).pipe(
    Effect.flatMapEager((known) =>
      known === undefined && engine.waker.maySleep(sworm) ? findSleeping(engine, sworm, name) : Exit.succeed(known)
    ),
    Effect.mapEager((listed) => listed === undefined ? Option.none() : Option.some(withRef(engine, sworm, listed)))
  )

/** This is a hot path, which costs one lookup in a map for a running process. */
const whereis = (
  engine: EngineParts,
  sworm: string,
  name: string
): Effect.Effect<Option.Option<FoundRef>, Unavailable> => {
  const { initialSync, parts: { directory } } = engine.core
  const found = initialSync.hasSynced ? directory.found(sworm, name) : Option.none()
  return Option.isSome(found) ? Exit.succeed(found) : Effect.mapEager(entry(engine, sworm, name), Option.map(refOf))
}

const refOf = ({ ref }: FoundEntry): FoundRef => ref

/** Reads this node's registry if that has all names that a lookup needs, and otherwise lists the store, too. */
const readAll = <A>(
  engine: EngineParts,
  sworm: string,
  { group, node, prefix }: Query<unknown, FoundRef>,
  fromRegistry: Effect.Effect<A>,
  fromListing: (listing: Stream.Stream<RegisteredName, Unavailable>) => Effect.Effect<A, Unavailable>
): Effect.Effect<A, Unavailable> =>
  Effect.flatMap(Effect.andThen(engine.core.initialSync.untilSyncedOrTimeout, cannotWait), (isSync) => {
    if (node !== undefined || !engine.waker.maySleep(sworm)) return fromRegistry
    return isSync
      ? Exit.fail(new Unavailable({ operation: `list the names of "${sworm}"`, detail: CANNOT_WAIT_DETAIL }))
      : fromListing(engine.names.listing.all(sworm, { group, prefix }, "registered"))
  })

const select = (
  engine: EngineParts,
  sworm: string,
  query: Query<unknown, FoundRef> = {}
): Effect.Effect<ReadonlyArray<FoundEntry>, Unavailable> => {
  const { node, type, where } = query
  const matchingEntry = (listed: RegisteredName): FoundEntry | undefined => {
    if (type !== undefined && listed.type !== type) return undefined
    const found = withRef(engine, sworm, listed)
    return (node === undefined || found.ref.node === node) && (where === undefined || where(found)) ? found : undefined
  }
  const matches = readAll(
    engine,
    sworm,
    query,
    collectRegistered(engine.core.parts.directory, sworm, query, matchingEntry),
    (listing) => Stream.runCollect(Stream.filter(Stream.map(listing, matchingEntry), Predicate.isNotUndefined))
  )
  return Effect.flatMap(matches, (entries) => sortInSlices(entries, (a, b) => compareText(a.ref.name, b.ref.name)))
}

type RegisteredLookups = Pick<
  Registry,
  "count" | "entry" | "exists" | "groups" | "members" | "registered" | "select" | "whereis"
>

export const registeredLookupsOf = (engine: EngineParts): RegisteredLookups => {
  const { directory } = engine.core.parts
  const refs = (sworm: string, group?: string) =>
    Effect.flatMap(select(engine, sworm, { group }), (all) => mapInSlices(all, refOf))
  const groupsIn = (listing: Stream.Stream<RegisteredName, Unavailable>): Effect.Effect<Set<string>, Unavailable> =>
    Stream.runFold(
      Stream.flattenIterable(Stream.map(listing, ({ groups }) => groups)),
      () => new Set<string>(),
      (all, group) => all.add(group)
    )
  return {
    whereis: (sworm, name) => immediate(whereis, engine, sworm, name),
    exists: (sworm, name) => exists(engine, sworm, name),
    entry: (sworm, name) => Effect.suspend(() => entry(engine, sworm, name)),
    select: (sworm, query) => select(engine, sworm, query),
    registered: (sworm) => refs(sworm),
    members: refs,
    count: (sworm, node) =>
      readAll(engine, sworm, { node }, Effect.sync(() => countRegistered(directory, sworm, node)), Stream.runCount),
    groups: (sworm) =>
      Effect.map(
        readAll(engine, sworm, {}, Effect.sync(() => registeredGroups(directory, sworm)), groupsIn),
        (groups) => [...groups].sort(compareText)
      )
  }
}
