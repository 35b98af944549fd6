/**
 * Warns of settings that differ between nodes and should not. Each node requests the settings of each other when that
 * joins or hosts other sworms, and logs each difference once. Nothing is sent while nothing changes.
 */
import { Effect } from "effect"
import type { Difference } from "../Membership.ts"
import { unmarkedType } from "../protocol/rules/claimExtras.ts"
import { compareText, type SectionId } from "../protocol/rules/ids.ts"
import {
  compare,
  encodeSettings,
  fingerprint,
  lineOf,
  millisText,
  type Setting,
  type SettingDifference as Differing,
  settledLine
} from "../protocol/rules/settings.ts"
import type { MemberRecord } from "../protocol/rules/members.ts"
import type { Hosted } from "../model/hosted/hosted.ts"
import { info, logWarning, warn } from "../util/log.ts"
import { OrderedMap } from "../protocol/table/orderedMap.ts"
import { settingsOf } from "../process/settings.ts"
import type { Core } from "../node/core.ts"
import { Quorum } from "../node/placement/quorum.ts"
import type { NoAnswer } from "../messaging/requests/requests.ts"
import { Method, type ReplyOf } from "../messaging/requests/table.ts"
import { sectionOf } from "../membership/views.ts"
import { getOrInsert } from "../util/getOrInsert.ts"

/**
 * Delay after a change: a node that has just joined hosts its sworms within this time, and several changes share one
 * round.
 */
const SETTLE_MS = 1000
/** Retry interval for nodes that did not answer. */
const RETRY_MS = 10_000
const TIMEOUT_MS = 5000
const ASKED_AT_A_TIME = 4
/** Limit of remembered settings; a cluster has one for each version of the program. */
const MAX_KNOWN = 16

interface Settings {
  readonly print: string
  readonly settings: ReadonlyArray<Setting>
}

interface OwnSettings extends Settings {
  /** Differences to the settings of other nodes: a cache. */
  readonly compared: WeakMap<Settings, ReadonlyArray<Differing>>
  readonly sworms: ReadonlyArray<Hosted>
}

interface Answered {
  /** The sworms that both nodes hosted at that time. */
  readonly shared: string
  /** Missing if the node's release does not know the request, or its response does not decode. */
  readonly theirs: Settings | undefined
}

export class Comparing {
  readonly #core: Core
  readonly #maxFrameBytes: number
  readonly #isOn: boolean
  readonly #answered = new Map<SectionId, Answered>()
  readonly #known = new OrderedMap<string, Settings>(MAX_KNOWN)
  #own: OwnSettings | undefined
  /** Current differences to living nodes. */
  #found: ReadonlyMap<string, Difference> = new Map()
  /** Differences that were logged and still exist. */
  readonly #reported = new Map<string, Difference>()
  #isWanted = false
  #isLooking = false

  constructor(core: Core, maxFrameBytes: number, isOn: boolean) {
    this.#core = core
    this.#maxFrameBytes = maxFrameBytes
    this.#isOn = isOn
    core.parts.requests.answer(Method.settings, (known) =>
      Effect.sync(() => {
        const { print, settings } = this.#mine()
        return known.includes(print) ? { print } : { print, settings }
      }))
  }

  get differences(): ReadonlyArray<Difference> {
    return [...this.#found.values()]
  }

  /** Schedules a round after a change of members or hosts. */
  look(): void {
    this.#isWanted = true
    if (!this.#isOn || this.#isLooking) return
    this.#isLooking = true
    this.#core.parts.fork(this.#rounds)
  }

  readonly #rounds = Effect.gen({ self: this }, function* () {
    while ((this.#isLooking = this.#isWanted)) {
      yield* Effect.sleep(SETTLE_MS)
      yield* Effect.catchCause(this.#round, (cause) => warn("Comparing settings failed", cause))
    }
  })

  readonly #round = Effect.gen({ self: this }, function* () {
    this.#isWanted = false
    const others = this.#others()
    const sections = new Set(others.map(sectionOf))
    for (const section of this.#answered.keys()) if (!sections.has(section)) this.#answered.delete(section)
    const answers = yield* Effect.forEach(others, (member) => this.#ask(member), { concurrency: ASKED_AT_A_TIME })
    yield* this.#report()
    if (!answers.includes(false)) return
    this.#isWanted = true
    yield* Effect.sleep(RETRY_MS)
  })

  #others(): ReadonlyArray<MemberRecord> {
    const { members, node } = this.#core.parts
    return members.view().present.filter(({ id }) => id !== node.id)
  }

  // ---- settings of other nodes

  /** Returns `false` if the node has to be asked again. */
  #ask(member: MemberRecord): Effect.Effect<boolean> {
    const { directory, requests } = this.#core.parts
    const section = sectionOf(member)
    const { print, sworms } = this.#mine()
    const shared = sworms.map(({ id }) => id).filter((id) => directory.offer(id, section) !== undefined).join("\n")
    if (this.#answered.get(section)?.shared === shared) return Effect.succeed(true)
    const known = new Map(this.#known).set(print, this.#mine())
    return Effect.match(requests.ask(member.id, Method.settings, [...known.keys()], TIMEOUT_MS), {
      onFailure: ({ reason }: NoAnswer) => {
        if (reason === "Unreachable" || reason === "TooMuch") return false
        this.#answered.set(section, { shared, theirs: undefined })
        return true
      },
      onSuccess: (answer) => {
        this.#answered.set(section, { shared, theirs: this.#read(answer, known) })
        return true
      }
    })
  }

  /** `known`: fingerprints that the request has listed; the response contains only the fingerprint then. */
  #read(
    { print, settings }: ReplyOf<typeof Method.settings>,
    known: ReadonlyMap<string, Settings>
  ): Settings | undefined {
    if (known.has(print) || settings === undefined) return known.get(print)
    const theirs = { print, settings }
    this.#known.set(print, theirs)
    return theirs
  }

  /**
   * The settings of a node that has not sent them: every release publishes the placement and the process types of its
   * sworms.
   */
  #offered(section: SectionId): Settings {
    const settings = this.#mine().sworms.flatMap(({ id }): ReadonlyArray<Setting> => {
      const offer = this.#core.parts.directory.offer(id, section)
      return offer === undefined ? [] : [
        { option: "placement", of: [id], value: offer.placement },
        { option: "process types", of: [id], value: [...new Set(offer.types.map(unmarkedType))].sort() }
      ]
    })
    return { print: "", settings }
  }

  // ---- settings of this node

  /** Cached until other sworms are hosted. */
  #mine(): OwnSettings {
    const sworms = [...this.#core.parts.processes.sworms()].sort((a, b) => compareText(a.id, b.id))
    const own = this.#own
    if (own?.sworms.length === sworms.length && sworms.every((sworm, at) => sworm === own.sworms[at])) return own
    const settings = [...this.#options(sworms), ...sworms.flatMap(settingsOf)]
    const print = fingerprint(encodeSettings(settings))
    return this.#own = { sworms, settings, print, compared: new WeakMap() }
  }

  #options(sworms: ReadonlyArray<Hosted>): ReadonlyArray<Setting> {
    const { convergence, options } = this.#core.parts
    const { maxStateBytes, maxTombs, stopWithinMs, syncIntervalMs } = options
    const of: ReadonlyArray<string> = []
    return [
      // relevant only if a placement uses quorums
      ...sworms.some(Quorum.usesQuorum) ? [{ option: "stopWithin", of, value: millisText(stopWithinMs) } as const] : [],
      { option: "maxFrameBytes", of, value: String(this.#maxFrameBytes) },
      { option: "maxStateBytes", of, value: String(maxStateBytes) },
      ...convergence === undefined ? [] : [
        { option: "preset", of, value: convergence.settings.preset } as const,
        { option: "forgetAfter", of, value: millisText(convergence.settings.forgetAfterMs) } as const
      ],
      { option: "maxTombs", of, value: String(maxTombs) },
      { option: "syncInterval", of, value: millisText(syncIntervalMs) }
    ]
  }

  // ---- differences

  #report(): Effect.Effect<void> {
    const { members } = this.#core.parts
    // a leaving node hosts fewer and fewer sworms
    if (members.self().status !== "alive") return Effect.void
    const found = this.#found = this.#compare()
    const lines: Array<Effect.Effect<void>> = []
    for (const [key, difference] of found) {
      if (!this.#reported.has(key)) {
        lines.push((difference.matters ? logWarning : info)(lineOf(difference, difference.nodes[0]!)))
      }
      this.#reported.set(key, difference)
    }
    const ended = [...this.#reported].filter(([key, { nodes }]) =>
      // a dead node may come back with its settings
      !found.has(key) && !nodes.some((id) => members.member(id)?.status === "dead")
    )
    for (const [key] of ended) this.#reported.delete(key)
    const subjectOf = ({ of, option }: Difference): string => JSON.stringify([option, of])
    const open = new Set([...this.#reported.values()].map(subjectOf))
    for (const [, difference] of ended) {
      const subject = subjectOf(difference)
      if (!open.has(subject)) lines.push(info(settledLine(difference)))
      open.add(subject)
    }
    return Effect.all(lines, { discard: true })
  }

  #differing(theirs: Settings): ReadonlyArray<Differing> {
    const { compared, settings } = this.#mine()
    return getOrInsert(compared, theirs, () => compare(settings, theirs.settings))
  }

  /** Groups nodes by setting and by both values. */
  #compare(): ReadonlyMap<string, Difference> {
    const found = new Map<string, Difference>()
    for (const member of this.#others()) {
      const { print } = this.#mine()
      const section = sectionOf(member)
      const answered = this.#answered.get(section)
      if (answered === undefined || answered.theirs?.print === print) continue
      for (const difference of this.#differing(answered.theirs ?? this.#offered(section))) {
        const { here, of, option, there } = difference
        const key = JSON.stringify([option, of, here, there])
        found.set(key, { ...difference, nodes: [...found.get(key)?.nodes ?? [], member.id] })
      }
    }
    return found
  }
}
