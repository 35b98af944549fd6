/**
 * Warns about settings that differ between nodes although they should match. A node requests another node's settings
 * when that node joins or changes the sworms that it hosts, and logs each difference once. A stable cluster sends
 * nothing.
 */
import { Effect } from "effect"
import type { Difference } from "../Membership.ts"
import { sectionOf } from "../membership/memberViews.ts"
import type { NoResponse } from "../messaging/requests/requests.ts"
import { Method, type ReplyOf } from "../messaging/requests/table.ts"
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import { Quorum } from "../node/placement/quorum.ts"
import { settingsOf } from "../process/definition/settings.ts"
import { compareText, type SectionId } from "../protocol/rules/ids.ts"
import type { MemberRecord } from "../protocol/rules/members.ts"
import {
  compare,
  encodeSettings,
  fingerprint,
  lineOf,
  millisText,
  type Setting,
  settingAgreesLogLine,
  type SettingDifference as Differing
} from "../protocol/rules/settings.ts"
import { OrderedMap } from "../protocol/table/orderedMap.ts"
import { info, logWarning, warn } from "../util/log.ts"

/**
 * The delay between a change of the members or their sworms and the comparison of settings. A node that has just joined
 * starts its sworms within this time, and several changes share one comparison.
 */
const COMPARISON_DELAY_MS = 1000
/** The retry interval for nodes that haven't responded. */
const RETRY_MS = 10_000
const TIMEOUT_MS = 5000
const REQUEST_CONCURRENCY = 4
/** The maximum number of cached sets of settings. A cluster has one set for each version of the program. */
const MAX_CACHED_SETTINGS = 16

interface Settings {
  readonly print: string
  readonly settings: ReadonlyArray<Setting>
}

interface OwnSettings extends Settings {
  /** Caches the differences between these settings and those of other nodes. */
  readonly compared: WeakMap<Settings, ReadonlyArray<Differing>>
  readonly sworms: ReadonlyArray<Hosted>
}

interface SettingsResponse {
  /** The ids of the sworms that both nodes hosted at the time of the request, joined by newlines. */
  readonly sharedSworms: string
  /** Missing if the request has failed for good, or if its response can't be decoded. */
  readonly settings: Settings | undefined
}

/** Compares this node's settings with those of the other members, and logs the differences. */
export class SettingsCheck {
  readonly #core: Core
  readonly #maxFrameBytes: number
  readonly #isEnabled: boolean
  readonly #responses = new Map<SectionId, SettingsResponse>()
  readonly #settingsByFingerprint = new OrderedMap<string, Settings>(MAX_CACHED_SETTINGS)
  #cachedOwnSettings: OwnSettings | undefined
  /** The settings that currently differ between this node and the other live nodes. */
  #differences: ReadonlyMap<string, Difference> = new Map()
  /** Differences that were logged and still exist. */
  readonly #loggedDifferences = new Map<string, Difference>()
  #needsRound = false
  #isComparing = false

  constructor(core: Core, maxFrameBytes: number, isEnabled: boolean) {
    this.#core = core
    this.#maxFrameBytes = maxFrameBytes
    this.#isEnabled = isEnabled
    core.parts.requests.answer(Method.settings, (knownSettings) =>
      Effect.sync(() => {
        const { print, settings } = this.#ownSettings()
        return knownSettings.includes(print) ? { print } : { print, settings }
      }))
  }

  get differences(): ReadonlyArray<Difference> {
    return [...this.#differences.values()]
  }

  /** Schedules a round of comparisons after the members or hosts have changed. */
  scheduleRound(): void {
    this.#needsRound = true
    this.#core.parts.dispatch.callersWithSameSchemas.clear()
    if (!this.#isEnabled || this.#isComparing) return
    this.#isComparing = true
    this.#core.parts.fork(this.#runRounds)
  }

  readonly #runRounds = Effect.gen({ self: this }, function* () {
    while ((this.#isComparing = this.#needsRound)) {
      yield* Effect.sleep(COMPARISON_DELAY_MS)
      yield* Effect.catchCause(this.#compareOnce, (cause) => warn("Comparing settings failed", cause))
    }
  })

  readonly #compareOnce = Effect.gen({ self: this }, function* () {
    this.#needsRound = false
    const otherMembers = this.#otherMembers()
    const sections = new Set(otherMembers.map(sectionOf))
    for (const section of this.#responses.keys()) if (!sections.has(section)) this.#responses.delete(section)
    const outcomes = yield* Effect.forEach(otherMembers, (member) => this.#requestSettings(member), {
      concurrency: REQUEST_CONCURRENCY
    })
    if (!this.#needsRound) this.#listEqualPrograms()
    yield* this.#logDifferences()
    if (!outcomes.includes(false)) return
    this.#needsRound = true
    yield* Effect.sleep(RETRY_MS)
  })

  /** Exempts the calls of nodes with equal settings, which include the schemas, from the search for dropped fields. */
  #listEqualPrograms(): void {
    const { print } = this.#ownSettings()
    for (const [section, { settings }] of this.#responses) {
      if (settings?.print === print) this.#core.parts.dispatch.callersWithSameSchemas.add(section)
    }
  }

  #otherMembers(): ReadonlyArray<MemberRecord> {
    const { members, node } = this.#core.parts
    return members.view().present.filter(({ id }) => id !== node.id)
  }

  // ---- settings of other nodes

  /** Requests the settings of a member. Returns `false` if the request has to be retried. */
  #requestSettings(member: MemberRecord): Effect.Effect<boolean> {
    const { directory, requests } = this.#core.parts
    const section = sectionOf(member)
    const { print, sworms } = this.#ownSettings()
    const sharedSworms = sworms.map(({ id }) => id).filter((id) => directory.offer(id, section) !== undefined).join(
      "\n"
    )
    if (this.#responses.get(section)?.sharedSworms === sharedSworms) return Effect.succeed(true)
    const knownSettings = new Map(this.#settingsByFingerprint).set(print, this.#ownSettings())
    return Effect.match(requests.ask(member.id, Method.settings, [...knownSettings.keys()], TIMEOUT_MS), {
      onFailure: ({ reason }: NoResponse) => {
        if (reason === "Unreachable" || reason === "TooMuch") return false
        this.#responses.set(section, { sharedSworms, settings: undefined })
        return true
      },
      onSuccess: (reply) => {
        this.#responses.set(section, { sharedSworms, settings: this.#settingsInResponse(reply, knownSettings) })
        return true
      }
    })
  }

  /**
   * Extracts the settings from a response. If the request has listed their fingerprint in `knownSettings`, the response
   * contains only that fingerprint.
   */
  #settingsInResponse(
    { print, settings }: ReplyOf<typeof Method.settings>,
    knownSettings: ReadonlyMap<string, Settings>
  ): Settings | undefined {
    if (knownSettings.has(print) || settings === undefined) return knownSettings.get(print)
    const peerSettings = { print, settings }
    this.#settingsByFingerprint.set(print, peerSettings)
    return peerSettings
  }

  /**
   * Derives the settings of a node that hasn't sent any. Every node publishes the placement and the process types of
   * its sworms.
   */
  #publishedSettings(section: SectionId): Settings {
    const settings = this.#ownSettings().sworms.flatMap(({ id }): ReadonlyArray<Setting> => {
      const offer = this.#core.parts.directory.offer(id, section)
      return offer === undefined ? [] : [
        { option: "placement", of: [id], value: offer.placement },
        { option: "process types", of: [id], value: offer.types.toSorted() }
      ]
    })
    return { print: "", settings }
  }

  // ---- settings of this node

  /** Returns this node's settings, which are cached until the set of hosted sworms changes. */
  #ownSettings(): OwnSettings {
    const sworms = [...this.#core.parts.processes.sworms()].sort((a, b) => compareText(a.id, b.id))
    const cached = this.#cachedOwnSettings
    if (cached?.sworms.length === sworms.length && sworms.every((sworm, index) => sworm === cached.sworms[index])) {
      return cached
    }
    const settings = [...this.#nodeSettings(sworms), ...sworms.flatMap(settingsOf)]
    const print = fingerprint(encodeSettings(settings))
    return this.#cachedOwnSettings = { sworms, settings, print, compared: new WeakMap() }
  }

  #nodeSettings(sworms: ReadonlyArray<Hosted>): ReadonlyArray<Setting> {
    const { convergence, options } = this.#core.parts
    const { maxStateBytes, maxTombs, stopWithinMs, syncIntervalMs } = options
    const of: ReadonlyArray<string> = []
    return [
      // `stopWithin` matters only if a placement uses a quorum.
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

  #logDifferences(): Effect.Effect<void> {
    const { members } = this.#core.parts
    // A leaving node reports nothing. It stops hosting its sworms one by one, which would look like differences in
    // settings.
    if (members.self().status !== "alive") return Effect.void
    const differences = this.#differences = this.#compare()
    const lines: Array<Effect.Effect<void>> = []
    for (const [key, difference] of differences) {
      if (!this.#loggedDifferences.has(key)) {
        lines.push((difference.matters ? logWarning : info)(lineOf(difference, difference.nodes[0]!)))
      }
      this.#loggedDifferences.set(key, difference)
    }
    const resolved = [...this.#loggedDifferences].filter(([key, { nodes }]) =>
      // A difference from a dead node's settings doesn't count as resolved, because the node may return with the same
      // settings.
      !differences.has(key) && !nodes.some((id) => members.member(id)?.status === "dead")
    )
    for (const [key] of resolved) this.#loggedDifferences.delete(key)
    const subjectOf = ({ of, option }: Difference): string => JSON.stringify([option, of])
    const handledSubjects = new Set([...this.#loggedDifferences.values()].map(subjectOf))
    for (const [, difference] of resolved) {
      const subject = subjectOf(difference)
      if (!handledSubjects.has(subject)) lines.push(info(settingAgreesLogLine(difference)))
      handledSubjects.add(subject)
    }
    return Effect.all(lines, { discard: true })
  }

  #differencesFromPeer(peerSettings: Settings): ReadonlyArray<Differing> {
    const { compared, settings } = this.#ownSettings()
    return compared.getOrInsertComputed(peerSettings, () => compare(settings, peerSettings.settings))
  }

  /**
   * Compares this node's settings with those of each other member. Members that have the same differing value for a
   * setting share one entry.
   */
  #compare(): ReadonlyMap<string, Difference> {
    const differences = new Map<string, Difference>()
    for (const member of this.#otherMembers()) {
      const { print } = this.#ownSettings()
      const section = sectionOf(member)
      const response = this.#responses.get(section)
      if (response === undefined || response.settings?.print === print) continue
      for (const difference of this.#differencesFromPeer(response.settings ?? this.#publishedSettings(section))) {
        const { here, of, option, there } = difference
        const key = JSON.stringify([option, of, here, there])
        differences.set(key, { ...difference, nodes: [...differences.get(key)?.nodes ?? [], member.id] })
      }
    }
    return differences
  }
}
