/** Tests which boots of a member are banned after this node has confirmed that the member is silent. */
import { expect, it } from "vitest"
import { Bans } from "../../../../src/node/placement/bans.ts"
import type { MemberRecord } from "../../../../src/protocol/rules/members.ts"
import { stub } from "../../../support/stubs.ts"

const [BANNED_AT_MS, BAN_MS] = [1000, 500]

const bootAt = (boot: number, address: string) => stub<MemberRecord>({ id: "c", boot, address })
const SILENT = bootAt(5, "x")

/** Bans the member, and returns the state that a test can change afterwards. */
const ban = (silent: MemberRecord | undefined) => {
  const state = { member: silent, nowMs: BANNED_AT_MS, stoppedUntilMs: 0 }
  const bans = new Bans({
    member: () => state.member,
    wasStopped: (member, atMs) => member === silent && state.stoppedUntilMs > atMs,
    nowMs: () => state.nowMs
  })
  bans.add("c", BAN_MS)
  return { bans, state }
}

interface Request {
  /** The member when the ban began, and when the request arrives. */
  readonly members: readonly [MemberRecord | undefined, MemberRecord]
  readonly boot: number
  /** Until when a quorum's confirmation that the silent boot has stopped is valid. */
  readonly stoppedUntilMs?: number
}

const stopped = { stoppedUntilMs: BANNED_AT_MS + 1 }

it.each<[string, string, Request]>([
  ["covers", "the same boot", { members: [SILENT, SILENT], boot: 5 }],
  ["covers", "the same boot after a quorum has confirmed its stop", { members: [SILENT, SILENT], boot: 5, ...stopped }],
  ["covers", "an earlier boot", { members: [SILENT, SILENT], boot: 4, ...stopped }],
  ["covers", "the same boot after a later one has its address", { members: [SILENT, bootAt(6, "x")], boot: 5 }],
  ["spares", "a later boot at the same address", { members: [SILENT, bootAt(6, "x")], boot: 6 }],
  ["covers", "a later boot at another address", { members: [SILENT, bootAt(6, "y")], boot: 6 }],
  ["spares", "a later boot at another address after a quorum has confirmed the stop", {
    members: [SILENT, bootAt(6, "y")],
    boot: 6,
    ...stopped
  }],
  ["covers", "a later boot at another address if that confirmation had expired before the ban", {
    members: [SILENT, bootAt(6, "y")],
    boot: 6,
    stoppedUntilMs: BANNED_AT_MS
  }],
  ["covers", "a later boot whose address is not known yet", { members: [SILENT, SILENT], boot: 6 }],
  ["covers", "a later boot if neither boot listens", { members: [bootAt(5, ""), bootAt(6, "")], boot: 6 }],
  ["covers", "any boot if the silent one was unknown", { members: [undefined, bootAt(6, "x")], boot: 6, ...stopped }]
])("a ban %s %s", (verdict, _, { boot, members: [silent, current], stoppedUntilMs = 0 }) => {
  const { bans, state } = ban(silent)
  Object.assign(state, { member: current, nowMs: BANNED_AT_MS + 100, stoppedUntilMs })
  expect(bans.covers("c", boot)).toBe(verdict === "covers")
})

it("a ban covers no other id, and lasts until its time is up", () => {
  const { bans, state } = ban(SILENT)
  expect(bans.covers("d", 5)).toBe(false)
  state.nowMs += BAN_MS - 1
  bans.dropExpired()
  expect(bans.covers("c", 5)).toBe(true)
  state.nowMs++
  expect(bans.covers("c", 5)).toBe(false)
})
