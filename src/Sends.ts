/**
 * A *send* is a message that a handler commits together with its state, through a transactional outbox. Each send
 * either takes effect at its receiver exactly once, or is returned to the sender.
 *
 * docs/sends.md is the guide.
 *
 * **Deletions that wait for sends.** Sworm deletes a process only when all its sends have been delivered or returned,
 * and all its senders have stored their receipts.
 *
 * - After `self.stop`, the process rejects calls with `Stopped`, and waits without a time limit. To let the deletion
 *   finish, `reset` with `dropState` discards the pending sends.
 * - During `unregister`, the process rejects calls, and its timers wait. After 10 to 13 seconds, `unregister` fails
 *   with `Unavailable`, and the process resumes.
 * - A `"temporary"` process that has crashed starts again only to settle its sends, and handles no calls.
 * - A process whose lease has expired stays registered.
 *
 * Only callers on the process's own node see these rejections. Other nodes retry the call until its timeout. The call
 * runs if the process resumes, and fails with `NotRegistered` once the process is deleted. A process that waits for its
 * restart still settles its sends. The deletion waits for that restart only if the process has to handle a send or a
 * returned send, or restarts from its args.
 *
 * **`unregister` from a handler.** Suppose that a worker sends `Done` to a job, and the job's handler for `Done`
 * unregisters the worker. The deletion would wait for that turn, and the turn for the deletion, so `unregister` fails
 * immediately with `Unavailable`. The same happens if a send of the worker is queued behind the calling handler, or if
 * a handler unregisters its own process before that process's sends and senders are settled. Let the worker run
 * `self.stop` after its last send, or unregister the worker in a later turn. If the handler calls `unregister` on
 * another fiber, as with `Effect.timeout`, or is a stream that has made a send, the failure takes the usual 10 to 13
 * seconds. A busy sender doesn't block a deletion, unless its handler began while its process was waiting to retry a
 * failed write.
 *
 * **Forced deletion.** If you call `unregister` or the supervisor's `terminate` on gossip while no node has the
 * process's type, Sworm can't wait for pending sends, and deletes the process *forcibly*. The pending sends that Sworm
 * then drops may or may not have arrived. A sender learns from the database that its receiver was forcibly deleted. If
 * the two use different databases, a send that the receiver has already handled can be returned as `NotRegistered`, or
 * delivered to the next process with that name. Either way, a credit would be counted twice.
 *
 * @example
 * ```ts
 * import { Effect, Ref, Schema } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Process, Sends, Sworm } from "@sworm/sworm"
 *
 * const Account = Process.make("Account", {
 *   state: Schema.Int,
 *   protocol: [
 *     Rpc.make("Transfer", { payload: { to: Schema.String, cents: Schema.Int } }),
 *     Rpc.make("Credit", { payload: { cents: Schema.Int } })
 *   ]
 * })
 *
 * class Bank extends Sworm.Service<Bank>()("Bank", {
 *   processes: [Account],
 *   durable: true
 * }) {}
 *
 * export const AccountLive = Bank.toLayer(Sends.from(Account, [Account]), {
 *   init: () => Effect.succeed(0),
 *   handlers: {
 *     Transfer: ({ cents, to }, self) =>
 *       Effect.andThen(
 *         Ref.update(self.state, (n) => n - cents),
 *         self.send(Account, to, "Credit", { cents })
 *       ),
 *     Credit: ({ cents }, { state }) => Ref.update(state, (n) => n + cents)
 *   },
 *   returned: ({ payload, reason }, { state }) =>
 *     reason === "OutcomeUnknown"
 *       ? Effect.logError("A transfer has to be checked", payload)
 *       : Ref.update(state, (n) => n + payload.cents)
 * })
 * ```
 *
 * @module
 */
import type { Effect } from "effect"
import type { Rpc } from "effect/rpc"
import type * as Process from "./Process.ts"

/** A process type of another sworm, as that sworm's `receiver` returns it. */
export interface Receiver<out Type extends Process.Any, in out Key> {
  readonly sworm: string
  readonly type: Type
  /** The type of the sworm's names. This field exists only at compile time. */
  readonly "~key"?: Key
}

/** A process type of the sender's own sworm, or a `Receiver`. */
export type Declared = Process.Any | { readonly sworm: string; readonly type: Process.Any }

/** The declared receivers, which `Sends.from` adds to a process type. */
export interface Sending<out To extends ReadonlyArray<Declared>> {
  readonly sends: To
}

/**
 * Declares the process types to which a type's handlers can send. Pass the result to `toLayer`. The sender and each
 * receiver must have a state, and belong to a sworm with `durable: true`. Otherwise the sworm's layer dies.
 */
export const from = <Type extends Process.Any, const To extends ReadonlyArray<Declared>>(
  sender: Type,
  to: To
): Type & Sending<To> => ({ ...sender, sends: to })

/** The receivers of a process type, in a sworm with names of the type `Key`. */
export type ReceiversOf<Type, Key> = Type extends Sending<infer To> ? AsReceiver<To[number], Key> : never

/** The members that `Sends.from` adds to `self` in the handlers of this type. */
export type SenderOf<Type, Key> = Type extends Sending<infer _To> ? Sender<ReceiversOf<Type, Key>> : unknown

type AsReceiver<D, Key> = D extends Process.Any ? Receiver<D, Key> : D

type TypeOf<R> = R extends { readonly sworm: string; readonly type: infer Type extends Process.Any } ? Type
  : R extends Process.Any ? R
  : never

type MessagesOf<R> = TypeOf<R>["protocol"][number]

/**
 * The type of the process names that a send to `To` accepts. `To` is either a receiver, or a process type that selects
 * one of `Receivers`.
 */
type KeyOf<Receivers, To> = To extends Receiver<infer _Type, infer Key> ? Key
  : Receivers extends Receiver<infer Type, infer Key> ? To extends Type ? Key : never
  : never

/**
 * The options of `self.send`.
 *
 * With `start`, a send to a receiver that has run `self.stop` waits until that process is deleted, and then starts a
 * new one. Stopping processes that send to each other, or to themselves, would therefore wait for each other. Sworm
 * returns at least one send of such a cycle, or of a chain of more than 32 stopping processes, as `NotRegistered`.
 */
export interface SendOptions<Args> {
  /**
   * Registers the receiver with these args if it does not exist.
   *
   * Without this option, a send to an unregistered name is returned to the sender.
   */
  readonly start?: Args | undefined
}

/**
 * The part of a handler's `self` that sends.
 *
 * A turn lets the fibers that its handler has forked start, but doesn't wait for them. If a fiber waits for something
 * before it sends, join that fiber.
 *
 * The receiver's handler has no timeout, and doesn't support reentrant calls. If the receiver is unavailable or its
 * mailbox is full, the send is retried after pauses that grow. A send also stays pending while the receiver can't
 * decode the message or isn't durable, and while `returned` keeps dying.
 */
export interface Sender<Receivers> {
  /**
   * Adds a message to the current turn. The message is stored with the state, and is discarded if the turn rolls back.
   * After the commit, the message either takes effect at the receiver exactly once, in order with this process's other
   * sends to that receiver, or is passed to the `returned` hook.
   *
   * One send can be up to 256 KiB. A process can have 1,000 pending sends with a total of 1 MiB. A turn that overfills
   * the outbox is rolled back, and its caller receives `Overloaded`. If a timer or another send triggered the turn,
   * that message waits until there is room. In `returned`, the outbox has twice the capacity.
   *
   * If the sends of a single turn exceed the limit by themselves, the call fails with the code `Encoding`, so spread
   * those sends over several turns.
   */
  readonly send: <To extends Receivers | TypeOf<Receivers>, Tag extends Process.EffectTags<MessagesOf<To>>>(
    to: To,
    name: KeyOf<Receivers, To>,
    message: Tag,
    ...payload: Process.MessageArguments<
      Process.Tagged<MessagesOf<To>, Tag>,
      SendOptions<TypeOf<To>["args"]["~type.make.in"]>
    >
  ) => Effect.Effect<void>
}

/** Why a send was returned. For every reason except the last one, the send had no effect on its receiver. */
export type Reason<Error> =
  /** The handler has failed with an error that its message declares. */
  | { readonly reason: "Failed"; readonly error: Error }
  /** The receiver's handler died seven times, or its own outbox is full and can't drain. The process doesn't crash. */
  | { readonly reason: "Crashed" }
  /** No process of that type has the name, or the receiver has called `self.stop` or can't be started. */
  | { readonly reason: "NotRegistered" }
  /** The receiver was forcibly deleted or reset, and may or may not have handled the send. */
  | { readonly reason: "OutcomeUnknown" }

/** A send that was returned to its sender. */
export type Returned<Receivers> = Receivers extends Receiver<infer Type, infer Key>
  ? ReturnedMessage<Type["name"], Key, Process.Tagged<MessagesOf<Type>, Process.EffectTags<MessagesOf<Type>>>>
  : never

type ReturnedMessage<Type, Key, Message extends Rpc.Any> = Message extends unknown ?
    & {
      readonly sworm: string
      /** The name of the receiver's process type. */
      readonly type: Type
      readonly name: Key
      readonly tag: Message["_tag"]
      readonly payload: Rpc.Payload<Message>
      /** The reason in words. */
      readonly detail: string
      /**
       * Whether the sender has called `stop`, or is being unregistered, so that its state is about to be deleted. A
       * change of the state then cancels the deletion, unless the hook also sends or runs `self.stop`.
       *
       * A write to a collection and a new timer count as changes, too. After a cancelled deletion, a waiting
       * `unregister` fails with `Unavailable`, and an expired lease starts over. If the hook both sends and changes the
       * state, that change is deleted, and reported as `SendsDropped`.
       */
      readonly isEnding: boolean
    }
    & Reason<Rpc.Error<Message>>
  : never

/** The part of an implementation that a type with sends needs. */
export interface Returning<Receivers, Self, R> {
  /**
   * Handles each undeliverable send once, in a separate turn.
   *
   * If this hook dies, the turn is rolled back and retried later.
   */
  readonly returned?:
    | ((send: Returned<Receivers>, self: Self & Sender<Receivers>) => Effect.Effect<void, never, R>)
    | undefined
}
