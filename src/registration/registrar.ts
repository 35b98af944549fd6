/**
 * The registrar of a name (PROTOCOL R1): the node that rendezvous hashing picks for the name. It handles all of the name's
 * registrations, one at a time, so a name that many nodes register at once starts once.
 *
 * ```text
 *   caller (register.ts)       registrar (this file)             host (start.ts)
 *     | --- register --------->  reserves the name
 *     |                          selects the host (pickNode.ts)
 *     |                          --- start ------------------->  runs `init`, writes the claim
 *     |                          waits for the claim  <--------  position of the claim
 *     | <---------------------   frees the reservation
 * ```
 *
 * Faults:
 * - Caller and registrar see different members: the caller tries again. A new registrar first asks the earlier ones (H15).
 * - The caller or the host does not know yet what the other one knows: `outdatedRefusals.ts`.
 * - The host does not respond: it may still start the process, so the name stays reserved (`unansweredStarts.ts`).
 * - The registrar does not respond: it may have made the registration (H12, `lostAnswers.ts`).
 */
import { Deferred, Effect, Exit } from "effect"
import { nodeOf, type RegistrationId, type SectionId } from "../protocol/rules/ids.ts"
import { beginEach } from "../util/beginEach.ts"
import { isDone, isOver } from "../util/done.ts"
import { onExitOfBegun } from "../util/effectInternals.ts"
import { NameTaken, type RegisterError, type TooManyProcesses, Unavailable, Unregistered } from "../SwormError.ts"
import { AGAIN, again, ASK_TIMEOUT_MS } from "../node/attempts.ts"
import type { Core } from "../node/core.ts"
import { registrarOf } from "./registrarOf.ts"
import type { Changes } from "./changes.ts"
import { keyOf } from "../util/keyOf.ts"
import { isAboutToEnd, known } from "./knownOutcome.ts"
import { startMillis } from "./limits.ts"
import { sectionOf } from "../backend/views.ts"
import { askInformed } from "./outdatedRefusals.ts"
import type { NoAnswer } from "../requests/requests.ts"
import { Method, type ReplyOf } from "../requests/table.ts"
import type { AttemptOutcome, Registered, RegisterRequest, Registration } from "../requests/messages/registration.ts"
import { Targets } from "./pickNode.ts"
import type { StartAttempt, StartCommand, Starter } from "./start.ts"
import { UnansweredStarts } from "./unansweredStarts.ts"

type RegistrationOutcome = Exit.Exit<Registered, RegisterError>

/** A registration in progress, which reserves the name. */
interface Reserved {
  readonly reg: RegistrationId
  /** Created by the first request that waits for the outcome. */
  outcome: Deferred.Deferred<RegistrationOutcome> | undefined
}

const givenTo = (reserved: Reserved): Effect.Effect<RegistrationOutcome> =>
  Deferred.await(reserved.outcome ??= Deferred.makeUnsafe())

/** The values of all exits, or the first defect. */
const valuesOf = <A>(exits: ReadonlyArray<Exit.Exit<A>>): Exit.Exit<ReadonlyArray<A>> => {
  const values: Array<A> = []
  for (const exit of exits) {
    if (exit._tag === "Failure") return Exit.failCause(exit.cause)
    values.push(exit.value)
  }
  return Exit.succeed(values)
}

const NOBODY: ReadonlyArray<string> = []
const NOT_FULL: ReadonlyArray<TooManyProcesses> = []

export class Registrar {
  readonly #core: Core
  readonly #reserved = new Map<string, Reserved>()
  readonly #unanswered: UnansweredStarts
  readonly #starter: Starter
  readonly #changes: Changes
  readonly #targets: Targets

  constructor(core: Core, changes: Changes, starter: Starter) {
    this.#core = core
    this.#unanswered = new UnansweredStarts(core)
    this.#starter = starter
    this.#changes = changes
    this.#targets = new Targets(core)
    const { requests } = core.parts
    requests.answer(Method.register, (one) => this.#onRegister(one))
    requests.answer(
      Method.registerAll,
      (all) => Effect.flatMap(beginEach(all, (one) => this.#onRegister(one)), valuesOf)
    )
    requests.answer(Method.reserved, ({ name, reg, sworm }) => this.#onReserved(sworm, name, reg))
  }

  #onRegister({ caller, reg, registration, seen, view }: RegisterRequest): Effect.Effect<AttemptOutcome> {
    if (seen.length === 0) return Effect.exit(this.serve(view, reg, registration, caller))
    const serve = () => this.serve(view, reg, registration, caller)
    return Effect.exit(Effect.flatMapEager(this.#catchUp(registration.name, nodeOf(caller), seen), serve))
  }

  /** Waits, for a limited time, until this node has the entries of the name that the caller has. */
  #catchUp(name: string, caller: string, seen: RegisterRequest["seen"]): Effect.Effect<void> {
    const { node, sections } = this.#core.parts
    const others = seen.filter(([section]) => section !== node.section)
    if (others.length === 0) return Exit.void
    const operation = `register "${name}"`
    return Effect.forEach(
      others,
      ([section, version]) => Effect.ignore(sections.have(section, version, operation, caller)),
      { concurrency: "unbounded", discard: true }
    )
  }

  /**
   * Handles a registration, one at a time for each name. Returns `AGAIN` if the caller has to retry, for instance because
   * it sees other members than this node. Runs synchronously if it can.
   */
  serve(
    viewHash: number,
    reg: RegistrationId,
    registration: Registration,
    caller: SectionId
  ): StartAttempt {
    const { members, sections } = this.#core.parts
    if (!sections.synced || members.view().hash !== viewHash) return again
    const { name, sworm } = registration
    if (isAboutToEnd(this.#core, sworm, name)) return again
    const made = known(this.#core, sworm, name, reg, registration.aliasOf)
    if (made !== undefined) return made
    const reserved = this.#reserved.size === 0 ? undefined : this.#reserved.get(keyOf(sworm, name))
    if (reserved !== undefined) return this.#afterReserved(reserved, viewHash, reg, registration, caller)
    // the caller retries after the wait: it may have timed out by then, and nothing must start for it
    const { closings } = this.#core
    if (closings.at(sworm, name) !== undefined) return Effect.andThen(closings.free(sworm, name), again)
    const unanswered = this.#unanswered.of(sworm, name)
    if (unanswered !== undefined && unanswered.reg !== reg) {
      return Effect.andThen(this.#unanswered.resolve(sworm, name, unanswered), again)
    }
    const served = this.#give(reg, registration, caller)
    return isDone(served) ? served : this.#reserve(keyOf(sworm, name), reg, served)
  }

  /** Reserves the name: other requests for it wait for this outcome. */
  #reserve(
    key: string,
    reg: RegistrationId,
    served: StartAttempt
  ): StartAttempt {
    const reservation: Reserved = { reg, outcome: undefined }
    this.#reserved.set(key, reservation)
    return onExitOfBegun(served, (exit) => {
      this.#reserved.delete(key)
      if (reservation.outcome === undefined) return
      const isMade = exit._tag === "Success" && exit.value !== AGAIN
      const outcome = isMade
        ? Exit.succeed(exit.value)
        : Exit.fail(new Unavailable({ operation: "register", detail: "it was given to nobody" }))
      Deferred.doneUnsafe(reservation.outcome, Exit.succeed(outcome))
    })
  }

  /** Starts the process on a host, and waits for its claim: the name stays reserved until this node has it. */
  #give(
    reg: RegistrationId,
    registration: Registration,
    caller: SectionId
  ): StartAttempt {
    const previous = this.#previous(registration.name)
    const given = previous === undefined
      ? this.#start(reg, registration, caller)
      : this.#startUnlessGiven(previous, reg, registration, caller)
    // started on this node, or not at all
    if (isDone(given) && (given.value === AGAIN || given.value.section === this.#core.parts.node.section)) return given
    return this.#stored(given, registration.name)
  }

  #startUnlessGiven(
    previous: ReadonlyArray<string>,
    reg: RegistrationId,
    registration: Registration,
    caller: SectionId
  ): StartAttempt {
    return Effect.flatMap(
      this.#askPrevious(previous, registration.sworm, registration.name, reg),
      (before) => before ?? this.#start(reg, registration, caller)
    )
  }

  /** Waits until this node has the claim that another one has written. */
  #stored(given: StartAttempt, name: string): StartAttempt {
    return Effect.flatMap(given, (made): StartAttempt => {
      if (made === AGAIN) return again
      const { section, version } = made
      return Effect.as(Effect.ignore(this.#core.parts.sections.have(section, version, `register "${name}"`)), made)
    })
  }

  #afterReserved(
    reserved: Reserved,
    viewHash: number,
    reg: RegistrationId,
    registration: Registration,
    caller: SectionId
  ): StartAttempt {
    const { name, sworm } = registration
    return Effect.flatMap(givenTo(reserved), (outcome) => {
      if (outcome._tag === "Success" && reserved.reg === reg) return outcome
      if (outcome._tag === "Success") {
        const { epoch, section } = outcome.value
        return Effect.fail(new NameTaken({ ref: { sworm, name, node: nodeOf(section), epoch } }))
      }
      return this.serve(viewHash, reg, registration, caller)
    })
  }

  // ---- selecting the host

  /** Selects a host and has it start the process; if it is full after all, tries the next. */
  #start(
    reg: RegistrationId,
    registration: Registration,
    caller: SectionId,
    full: ReadonlyArray<TooManyProcesses> = NOT_FULL
  ): StartAttempt {
    const { aliasOf, name, spec, sworm } = registration
    if (aliasOf !== undefined) return this.#alias(sworm, name, aliasOf)
    const before = this.#unanswered.of(sworm, name)
    const refused = full.length === 0 ? NOBODY : full.map(({ node }) => node)
    const target = before !== undefined
      ? Exit.succeed(nodeOf(before.section))
      : spec === undefined
      ? Exit.succeed(nodeOf(caller))
      : this.#targets.of(sworm, name, spec.type, nodeOf(caller), refused)
    return Effect.flatMapEager(target, (id) => this.#startOn(id, reg, registration, caller, full))
  }

  /** Starts the process on this host; `full`: the hosts that have refused it. */
  #startOn(
    id: string | typeof AGAIN | undefined,
    reg: RegistrationId,
    registration: Registration,
    caller: SectionId,
    full: ReadonlyArray<TooManyProcesses>
  ): StartAttempt {
    if (id === AGAIN) return again
    const { name, spec, sworm } = registration
    const [first] = full
    if (first !== undefined) {
      const isLast = id === undefined || full.some(({ node }) => node === id) ||
        this.#core.hosts.at(sworm, id)?.isFull === true
      if (isLast) return Exit.fail(first)
    }
    if (id === undefined) {
      const detail = this.#targets.whyNowhere(sworm, spec?.type)
      return Exit.fail(new Unavailable({ operation: `register "${name}"`, detail }))
    }
    const started = this.#startAt(id, reg, registration)
    return isDone(started) ? started : this.#unlessFull(started, reg, registration, caller, full)
  }

  #unlessFull(
    started: StartAttempt,
    reg: RegistrationId,
    registration: Registration,
    caller: SectionId,
    full: ReadonlyArray<TooManyProcesses>
  ): StartAttempt {
    const next = (error: TooManyProcesses): StartAttempt => this.#start(reg, registration, caller, [...full, error])
    return Effect.catchTag(started, "TooManyProcesses", next)
  }

  #startAt(
    target: string,
    reg: RegistrationId,
    registration: Registration
  ): StartAttempt {
    const { name, sworm } = registration
    const { names, hosts, parts: { members, node, stamps, wallMs } } = this.#core
    const epoch = names.nextEpoch(sworm, name)
    const start = stamps.next(wallMs())
    const member = members.member(target)
    if (member === undefined) return again
    const asked = { reg, registration, epoch, start }
    const started = target === node.id ? this.#starter.start(asked) : this.#askToStart(target, asked)
    return isOver(started) ? started : hosts.starting(sworm, sectionOf(member), started)
  }

  #askToStart(
    target: string,
    { epoch, reg, registration, start }: StartCommand
  ): StartAttempt {
    const { leaseMs, metadata, name, spec, sworm } = registration
    const core = this.#core
    const { members, nowMs, requests } = core.parts
    const body = { sworm, name, reg, epoch, start, spec, metadata, leaseMs }
    const ask = () =>
      requests.ask(target, Method.start, body, startMillis(spec)).pipe(
        Effect.tap(() => Effect.sync(() => this.#unanswered.answered(sworm, name))),
        Effect.flatten
      )
    // the host may not know yet that the former registration of the name has ended
    const isOver = (error: RegisterError | NoAnswer): boolean =>
      error._tag === "NameTaken" && known(core, sworm, name, reg) === undefined
    const section = sectionOf(members.member(target)!)
    return askInformed(core, target, ask, isOver).pipe(
      Effect.catchTag("NoAnswer", () => {
        this.#unanswered.note(sworm, name, { reg, section, untilMs: nowMs() + startMillis(spec) })
        return again
      })
    )
  }

  /** Adds an alias. The holder writes it into the claim, so that it moves with the process. */
  #alias(sworm: string, alias: string, name: string): Effect.Effect<Registered, RegisterError> {
    return this.#changes.changed(sworm, name, { _tag: "Alias", alias }).pipe(
      Effect.map((change) => ({ ...change, epoch: this.#core.parts.directory.ref(sworm, alias)?.epoch ?? 0 })),
      Effect.catchTag("NotRegistered", () => Effect.fail(new Unregistered({ sworm, name })))
    )
  }

  // ---- earlier registrars

  /**
   * Earlier registrars to ask just after a change of members: they may have granted the name or be about to (H15),
   * perhaps for this same registration (H12).
   */
  #previous(name: string): ReadonlyArray<string> | undefined {
    const { members, node } = this.#core.parts
    let asked: Array<string> | undefined
    for (const view of members.previous()) {
      const before = registrarOf(members, name, view.active)
      if (before === undefined || before === node.id || asked?.includes(before) === true) continue
      if (members.view().present.some(({ id }) => id === before)) (asked ??= []).push(before)
    }
    return asked
  }

  readonly #askPrevious = Effect.fnUntraced({ self: this }, function* (
    this: Registrar,
    registrars: ReadonlyArray<string>,
    sworm: string,
    name: string,
    reg: RegistrationId
  ): Effect.fn.Return<RegistrationOutcome | undefined> {
    for (const registrar of registrars) {
      const reply = yield* Effect.orElseSucceed(
        this.#core.parts.requests.ask(registrar, Method.reserved, { sworm, name, reg }, ASK_TIMEOUT_MS),
        () => null
      )
      if (reply === null || reply === false) continue
      const { isSame, ...made } = reply
      if (isSame) return Exit.succeed(made)
      const { epoch, section, version } = made
      // an earlier registrar may not know that this registration has ended: `unregister` informs only the current one
      const knowsAsMuch = Effect.isSuccess(this.#core.parts.sections.have(section, version, `register "${name}"`))
      if ((yield* knowsAsMuch) && known(this.#core, sworm, name, reg) === undefined) continue
      return Exit.fail(new NameTaken({ ref: { sworm, name, node: nodeOf(section), epoch } }))
    }
    return undefined
  })

  /**
   * Responds with the holder that this node knows, and whether it has the name by the registration in question; or with
   * `null` if nobody has the name. `false` means unknown: the registration may have been made on a node that is gone or
   * has not responded.
   */
  #onReserved(sworm: string, name: string, reg: RegistrationId): Effect.Effect<ReplyOf<typeof Method.reserved>> {
    const holder = (): ReplyOf<typeof Method.reserved> => {
      const { directory, sections } = this.#core.parts
      const top = directory.slot(sworm, name)?.top
      const isSame = top?.claim.registrations.includes(reg) === true
      if (top === undefined || directory.isGone(top.section)) {
        return isSame || this.#unanswered.of(sworm, name)?.reg === reg ? false : null
      }
      const { claim, section } = top
      return { section, version: sections.replica.version(section), epoch: claim.epoch, isSame }
    }
    const reserved = this.#reserved.get(keyOf(sworm, name))
    if (reserved === undefined) return Effect.sync(holder)
    return Effect.map(
      givenTo(reserved),
      (outcome) => outcome._tag === "Failure" ? holder() : { ...outcome.value, isSame: reserved.reg === reg }
    )
  }
}
