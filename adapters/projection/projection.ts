/** Declares projections, and connects them to tables. */
import { Cause, Context, type Duration, Effect, Fiber, Layer, type Schema, Stream } from "effect"
import { type Node, Placement, type Process, type States, Sworm, SwormError } from "../../mod.ts"
import {
  checkedOptions,
  declaredSworms,
  declareIndex,
  millisOfOption,
  type NodeProjections,
  orUndefined,
  payloadFingerprint,
  plainCodec,
  type ProjectionId,
  projectionsByClient
} from "../../src/services/extensionPoints.ts"
import { CurrentDeletions, hashOfSchema, PlaceListener, TABLE_IDENTITY } from "./identity.ts"

/** A row for each process of a type. */
export interface Projection<Row, Type extends Process.Any = Process.Any> {
  readonly type: Type
  readonly name: string
  /** The schema of a row. */
  readonly schema: Schema.Top
  readonly select: (state: never) => Row | undefined
  /** The option `version`, as text. */
  readonly version?: string | undefined
}

/**
 * The latest row of a process.
 *
 * Versions only rise, and are at least the writer's time in milliseconds. They therefore also rise after you restore
 * Sworm's database, unless a clock was ahead before. In that case, set the table's versions to 0, and delete its
 * tombstones, before you rebuild.
 */
export interface ProjectedChange<Row, Key = unknown> {
  /** The name of the process. */
  readonly name: string
  /** The name, decoded with the sworm's `key` schema. It is `undefined` if the name doesn't match that schema. */
  readonly key: Key | undefined
  /** The row, or `undefined` if the table should have no row for this name. */
  readonly row: Row | undefined
  /** A write can arrive late, so ignore the change if the table has seen a higher version for this name. */
  readonly version: number
}

/** The table or search index that follows a projection. */
export interface ProjectedTable<Row, R = never, Key = unknown> {
  /** Applies up to 500 changes, each for another name. It is retried if it fails or takes more than 30 seconds. */
  readonly write: (changes: ReadonlyArray<ProjectedChange<Row, Key>>) => Effect.Effect<unknown, unknown, R>
  /**
   * The names that have a row in the table, in any order.
   *
   * Nothing is written while this stream fails. If your store creates its index with the first write, return an empty
   * stream while the index is missing.
   */
  readonly names: Stream.Stream<string, unknown, R>
}

/** A class that `Sworm.Service` has created. */
export type ProjectedSworm<Service, Types extends Process.Any, Key, Metadata> =
  & States.SwormClass
  & Effect.Effect<Sworm.SwormClient<Types, Key, Metadata>, never, Service>

/** The options of `Projection.of`. */
export interface ProjectionOptions {
  /**
   * Change this whenever you change the function, so that the projection rebuilds itself after the deploy.
   *
   * A change of the row's fields or of the SQL table needs no new version. Default: none.
   */
  readonly version?: number | string | undefined
}

/** The options of `Projection.caughtUp`. */
export interface CaughtUpOptions {
  /** How long to wait before failing with the reason for the delay. Default 30 seconds. */
  readonly timeout?: Duration.Input | undefined
  /**
   * Whether a caller with a changed projection waits for the end of its deploy, and for the rebuild.
   *
   * Pass `false` if the deploy waits for this call, as at the start of a server. Rows may then lack new fields. Default
   * `true`.
   */
  readonly waitForDeploy?: boolean | undefined
}

/** The options of `Projection.rebuild`. */
export interface RebuildOptions {
  /** Also deletes all rows for which the store knows no process, however many there are. Default `false`. */
  readonly deleteUnknown?: boolean | undefined
}

/** How long the writer waits for a request to the table to end, after it has interrupted that request. */
const CLEANUP_MS = 1000
const MAX_VERSION_LENGTH = 100

/**
 * Runs a request to the table in a fiber that the writer can leave behind. A SQL client can't interrupt `COMMIT`,
 * so a connection that has fallen silent would otherwise defeat the writer's timeout, and stop the projection. If the
 * abandoned request still arrives, it is an ordinary late write.
 */
const abandonable = <A, E>(request: Effect.Effect<A, E>): Effect.Effect<A, E> =>
  Effect.acquireUseRelease(
    Effect.forkDetach(request),
    Fiber.join,
    (fiber) => Effect.timeoutOption(Fiber.interrupt(fiber), CLEANUP_MS)
  )

/** Returns a function that encodes a row as plain data, and throws if the row doesn't match its schema. */
const encoderOf = (schema: Schema.Top): (row: unknown) => unknown => {
  const codec = plainCodec(schema)
  return (row) => {
    if (row === undefined) return undefined
    const encoded = codec.encode(row)
    if (encoded._tag === "Failure") throw Cause.squash(encoded.cause)
    return encoded.value
  }
}

const identityOf = ({ schema, version = "" }: Projection<unknown>) => ({
  schema: hashOfSchema(schema),
  version,
  table: null
})

/**
 * Declares a projection of a process type. Call this before the sworm's layer is built. `select` must depend only on the
 * state, and can return `undefined` to leave a process out of the table. If you change `select`, change `version`, too.
 * Throws `InvalidInput` if the type already has a projection with this name.
 */
export const of = <Type extends Process.Any, S extends Schema.Top>(
  type: Type,
  name: string,
  schema: S,
  select: (state: Type["state"]["Type"]) => NoInfer<S["Type"]> | undefined,
  options: ProjectionOptions = {}
): Projection<S["Type"], Type> => {
  checkedOptions("Projection.of", { version: {} }, options)
  const version = String(options.version ?? "")
  if (!["number", "string"].includes(typeof (options.version ?? "")) || version.length > MAX_VERSION_LENGTH) {
    const detail = `give a number, or a string of up to ${MAX_VERSION_LENGTH} characters`
    throw new SwormError.InvalidInput({ what: `version of the projection "${name}"`, detail })
  }
  const projection = { type, name, schema, select, version }
  const encode = encoderOf(schema)
  declareIndex("projection", type, name, (state) => [payloadFingerprint(encode(select(state)))], identityOf(projection))
  return projection
}

const idOf = ({ key }: States.SwormClass, { name, type }: Projection<unknown>): ProjectionId => ({
  sworm: key,
  type: type.name,
  name
})

const projectionsOf = <Service>(
  sworm: Effect.Effect<object, never, Service>
): Effect.Effect<NodeProjections, SwormError.Unavailable, Service> =>
  Effect.flatMap(sworm, (client) => {
    const projections = projectionsByClient().get(client)
    const detail = "the sworm's client doesn't belong to a member of the cluster"
    return projections === undefined
      ? Effect.fail(new SwormError.Unavailable({ operation: "use a projection", detail }))
      : Effect.succeed(projections)
  })

/**
 * Keeps a table up to date with a projection. Provide this layer on the nodes that host the sworm. One of them writes
 * to the table, and another takes over if that node stops.
 *
 * Sworm retries a row if its write fails, the function throws, the row doesn't match its schema, or the state is
 * unreadable. Thousands of failing rows delay the others.
 *
 * A damaged snapshot stops a backfill, as does a process that has no stored state and can't start. Changes are still
 * written, but a process that was deleted on a host without the projection can keep its row until the backfill has
 * finished.
 */
export const layer = <Service, Types extends Process.Any, Key, Metadata, Row, R = never>(
  sworm: ProjectedSworm<Service, Types, Key, Metadata>,
  projection: Projection<Row, NoInfer<Types>>,
  table: ProjectedTable<NoInfer<Row>, R, NoInfer<Key>>
): Layer.Layer<never, never, Service | R | Sworm.Backend | Node.Node> =>
  Layer.unwrap(Effect.gen(function* () {
    const [id, encode, services] = [idOf(sworm, projection), encoderOf(projection.schema), yield* Effect.context<R>()]
    const reject = (detail: string) =>
      Effect.die(new SwormError.InvalidInput({ what: `projection "${id.name}"`, detail }))
    if (typeof table?.write !== "function" || !Stream.isStream(table.names)) {
      return yield* reject("its table needs the function write and the stream names")
    }
    const { keyOf } = declaredSworms().get(sworm.receiver)!
    const { [TABLE_IDENTITY]: identity } = table as { readonly [TABLE_IDENTITY]?: string }
    const readPlace = Effect.gen(function* () {
      let place: string | null = null
      yield* Effect.provideContext(
        Stream.runHead(table.names),
        Context.add(services, PlaceListener, (found) => void (place = found))
      )
      return place
    })
    const writer = projectionsByClient().get(yield* sworm)?.writer(id, {
      table: identity ?? "",
      place: identity === undefined ? Effect.succeed(null) : abandonable(readPlace),
      rowOf: (state) => {
        const row = projection.select(state)
        // Encoding throws for a row that doesn't match its schema, so that such a row never reaches the table.
        encode(row)
        return row
      },
      write: (rows, version, { keepsRowsBelow, onSurvivor, ownRowsFrom }) => {
        const changes = rows.map(([name, row]) => ({ name, key: orUndefined(() => keyOf(name)), row, version }))
        const unregisteredNames = new Set(rows.flatMap(([name, , isUnregistered]) => isUnregistered ? [name] : []))
        const minVersionOf = (name: string): number => unregisteredNames.has(name) ? 0 : keepsRowsBelow
        const context = Context.add(services, CurrentDeletions, { minVersionOf, onSurvivor, ownRowsFrom })
        return abandonable(Effect.provideContext(table.write(changes as Array<ProjectedChange<Row, Key>>), context))
      },
      names: Stream.transformPull(
        Stream.provideContext(table.names, services),
        (pull) => Effect.succeed(abandonable(pull))
      )
    })
    if (writer === undefined) {
      return yield* reject(
        `Projection.layer needs the layer of "${id.sworm}", not its layerClient. Call Projection.of before that layer is built`
      )
    }
    // Two writers lose no change, so a table needn't fall behind on a side without a majority.
    return Sworm.singleton(`projection/${id.sworm}/${id.type}/${id.name}`, writer, { placement: Placement.keepAll() })
  }))

/**
 * Waits until the table has every change that was stored before this call, including a backfill or a rebuild. During a
 * deploy that changes the projection, a caller with the new projection waits for the end of the deploy, and for the rebuild
 * that follows.
 *
 * The rebuild begins when the last old host has left, so allow for it in the `timeout`. After the `timeout`, this
 * function fails with `Unavailable`. A caller with the projection of the table's last build, or with
 * `waitForDeploy: false`, waits only for the changes, and for a backfill that has begun.
 *
 * This function works on any node that has the database, including a node with only `layerClient`. A test on a single
 * node doesn't have to adjust the `TestClock`.
 */
export const caughtUp = <Service, Types extends Process.Any, Key, Metadata>(
  sworm: ProjectedSworm<Service, Types, Key, Metadata>,
  projection: Projection<unknown, NoInfer<Types>>,
  options: CaughtUpOptions = {}
): Effect.Effect<void, SwormError.Unavailable, Service> =>
  Effect.flatMap(projectionsOf(sworm), (projections) => {
    checkedOptions("Projection.caughtUp", { timeout: {}, waitForDeploy: { words: [false, true] } }, options)
    return projections.caughtUp(idOf(sworm, projection), {
      timeoutMs: millisOfOption("timeout", options.timeout ?? "30 seconds"),
      identity: identityOf(projection),
      waitsForDeploy: options.waitForDeploy !== false
    })
  })

/**
 * Starts to write the row of every process again. The table stays usable, and `caughtUp` waits for the end.
 *
 * The option `deleteUnknown`, like `--delete-unknown`, permits the deletion of all unknown rows for one comparison.
 * That comparison follows the backfill, and uses the table that the program has by then, even after a deploy. To
 * withdraw the permission before the deletions begin, rebuild again without the option.
 */
export const rebuild = <Service, Types extends Process.Any, Key, Metadata>(
  sworm: ProjectedSworm<Service, Types, Key, Metadata>,
  projection: Projection<unknown, NoInfer<Types>>,
  options: RebuildOptions = {}
): Effect.Effect<void, SwormError.Unavailable, Service> =>
  Effect.flatMap(projectionsOf(sworm), (projections) => {
    checkedOptions("Projection.rebuild", { deleteUnknown: { words: [false, true] } }, options)
    return projections.rebuild(idOf(sworm, projection), options.deleteUnknown === true)
  })
