/** The typed client with promises, async iterators and stores, for pages that are not written with Effect. */
import { Context, Effect, Exit, type Schema, Scope, type Stream } from "effect"
import type * as Process from "../../src/Process.ts"
import { InvalidInput } from "../../src/SwormError.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import type { AnyView } from "../../src/View.ts"
import { type ClientLink, type ConnectOptions, makeLink } from "./clientLink.ts"
import { clientsOf, everyMsOf, type ExposedTypes, type PaceOptions, type TypeClient } from "./clients.ts"
import { type CreateArguments, elementsOf, type FollowFailure, type ListedMetadata, valuesOf } from "./connect.ts"
import { Unreachable } from "./errors.ts"
import type {
  AnyExposed,
  CreateSchema,
  Exposed,
  ExtensionOf,
  ListQuery,
  NamePage,
  RemoteClient,
  RemoteFailure
} from "./exposed.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { type AbortOptions, type CallPromise, iterableOf, makeRunAsPromise } from "./promiseRunner.ts"
import type { ViewStore } from "./viewState.ts"
import { ViewStores } from "./viewStores.ts"

type HeaderRecord = Readonly<Record<string, string | undefined>>

/** The options of `Remote.client`. */
export interface PromiseClientOptions extends Omit<ConnectOptions, "headers"> {
  /**
   * Headers to send with each message, for the message's middleware and the server's `allow`. If you pass a function,
   * it is called for each message. If that function throws, calls fail with `Unreachable` and views retry.
   *
   * If it takes longer than `connectTimeout`, the client also calls it again, and uses the first result.
   */
  readonly headers?: HeaderRecord | (() => HeaderRecord | Promise<HeaderRecord>) | undefined
}

/** Options of one call. */
export interface PromiseCallOptions extends AbortOptions {
  /**
   * Delays the response for up to 5 seconds, until this client's view stores for the process reflect the call's change.
   *
   * Each of those stores fetches its whole value again. Default `false`.
   *
   * The call also stops waiting if the view is unchanged, or loses its connection.
   */
  readonly waitForViews?: boolean | undefined
}

type Promised<Reply> = Reply extends Effect.Effect<infer A, infer E> ? CallPromise<A, E>
  : Reply extends Stream.Stream<infer A, infer _E> ? AsyncIterable<A>
  : never

/** The client of one process: a method for each exposed message. */
export type ProcessPromises<T extends Process.Any, Tags extends string> = {
  readonly [Tag in Tags]: RemoteClient<T, Tags>[Tag] extends (...payload: infer Payload) => infer Reply
    ? (...payload: [...Payload, options?: PromiseCallOptions]) => Promised<Reply>
    : never
}

/** Clients of the exposed processes by name: `await chats("kitchen").Say({ text: "hello" })`. */
export interface PromiseClients<T extends Process.Any, Tags extends string, V extends AnyView> {
  (name: string): ProcessPromises<T, Tags>
  /** Returns the store of an exposed view. Equal arguments give the same store, so a component may call this as it renders. */
  readonly view: <W extends V>(
    view: W,
    name: string,
    options?: PaceOptions
  ) => ViewStore<W["schema"]["Type"], FollowFailure<W>>
  /** Iterates over the values of an exposed view: first the current value, and then the latest value at the loop's pace. */
  readonly follow: <W extends V>(
    view: W,
    name: string,
    options?: PaceOptions & AbortOptions
  ) => AsyncIterable<W["schema"]["Type"]>
}

/** The method of a client whose declaration has the option `create`. */
export interface PromiseCreating<S extends Schema.Top> {
  /** Creates a process, and resumes the stores of its views. Returns `false`, and changes nothing, if the name is taken. */
  readonly create: (
    name: string,
    ...input: CreateArguments<S, [options: AbortOptions]>
  ) => CallPromise<boolean, RemoteFailure>
}

/** The method of a client whose declaration has the option `list`. */
export interface PromiseListing<Metadata> {
  /** Returns a page of stored names, including those of sleeping processes. */
  readonly list: (query?: ListQuery, options?: AbortOptions) => CallPromise<NamePage<Metadata>, RemoteFailure>
}

/** The client that `client` returns for a declaration, or the clients for an object of several. */
export type PromiseClient<E> = E extends Exposed<infer T, infer Tags, infer V, infer C, infer L, infer R> ?
    & PromiseClients<T, Tags, V>
    & ExtensionOf<T, R, "promises", ProcessPromises<T, Tags>>
    & (false extends C ? unknown : PromiseCreating<CreateSchema<T, C>>)
    & (false extends L ? unknown : PromiseListing<ListedMetadata<L>>)
  : { readonly [Key in keyof E]: PromiseClient<E[Key]> }

/** A client that can be closed. */
export interface Closable {
  /** Closes the connection. Calls reject with an `Unreachable` that is not retryable, and view stores end without an error. */
  readonly close: () => Promise<void>
}

/** Returns the function that builds the client of each type, with the services and the scope of their connection. */
export const makePromiseClient =
  ({ services }: ClientLink) => ({ create, list, methods, view }: TypeClient): object => {
    const scope = Context.getUnsafe(services, Scope.Scope)
    const stores = new ViewStores()
    const call = makeRunAsPromise({
      isOpen: () => scope.state._tag !== "Closed",
      run: (effect, signal) => Effect.runPromiseExitWith(services)(effect, { signal }),
      closed: (name, mayHaveRun) => new Unreachable({ name, mayHaveRun, detail: "the client is closed" })
    })

    return Object.assign(
      (name: string) =>
        methods((send, isStream) => (input: unknown, options?: PromiseCallOptions) => {
          checkedOptions("a call", Known.promiseCall, options)
          if (isStream) return iterableOf(call, name, elementsOf(send, name, input), options)
          const response = send(name, input)
          return call(
            name,
            options?.waitForViews ? Effect.tap(response, () => stores.refresh(name)) : response,
            options
          )
        }),
      {
        view: (followedView: AnyView, name: string, options?: PaceOptions) =>
          stores.get(followedView.name, view(followedView), name, everyMsOf(options)),
        follow: (followedView: AnyView, name: string, options?: PaceOptions & AbortOptions) =>
          iterableOf(call, name, valuesOf(view(followedView), name, options), options),
        ...create && {
          create: (name: string, input: unknown, options?: AbortOptions) =>
            call(name, Effect.tap(create(name, input), () => Effect.sync(() => stores.retry(name))), options)
        },
        ...list && { list: (query?: ListQuery, options?: AbortOptions) => call("", list(query), options) }
      }
    )
  }

/**
 * Returns a client with promises for the exposed messages. Its connection opens with the first call. Given an object of
 * several declarations, it returns an object of clients that share one connection to `Web.layerAll`.
 *
 * @example
 * ```ts
 * import { Schema } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Process } from "@sworm/sworm"
 * import * as Remote from "@sworm/sworm/remote"
 *
 * const Chat = Process.make("Chat", {
 *   protocol: [Rpc.make("Say", { payload: { text: Schema.String } })]
 * })
 * const chats = Remote.client(Remote.expose(Chat, ["Say"]), {
 *   url: "https://chat.example/chats"
 * })
 *
 * export const greet = async (): Promise<void> =>
 *   await chats("kitchen").Say({ text: "hello" })
 * ```
 */
export const client = <E extends AnyExposed | ExposedTypes>(
  exposed: E,
  { headers = {}, ...options }: PromiseClientOptions
): PromiseClient<E> & Closable => {
  if ("close" in exposed) {
    throw new InvalidInput({ what: "name of a client", detail: `"close" is taken: choose another` })
  }
  const scope = Scope.makeUnsafe()
  const currentHeaders = typeof headers === "function"
    ? Effect.tryPromise({ try: async () => await headers(), catch: (error) => `its headers failed (${error})` })
    : headers
  // The link is created in a forked fiber, because the connection's fibers would otherwise inherit the scheduler of
  // `runSync`.
  const link = Effect.runSync(
    Effect.runFork(Scope.provide(makeLink({ ...options, headers: currentHeaders }), scope)).pollUnsafe()!
  )
  const close = (): Promise<void> => Effect.runPromise(Scope.close(scope, Exit.void))
  return Object.assign(clientsOf(link, exposed, makePromiseClient(link), true), { close }) as
    & PromiseClient<E>
    & Closable
}
