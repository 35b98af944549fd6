// Tables of cases for the upgrades of rows, index builds and projections.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { ALL_TICKETS, type Build, NO_BUILD } from "../../../../src/protocol/rules/builds.ts"
import type { DurableName } from "../../../../src/protocol/rules/durableNames.ts"
import {
  admitWriter,
  type IdentityRecord,
  NO_IDENTITY_RECORD
} from "../../../../src/durable/projections/identityRules.ts"
import * as Rows from "../../../../src/protocol/rules/rows.ts"
import { msgpack } from "../../../../src/protocol/wire/codec.ts"
import type { TicketLog } from "../../../../src/durable/migrations/ticketLog.ts"
import { upgradeProjection, type WriterTraces } from "../../../../src/durable/migrations/upgradeProjection.ts"
import { isOldRow, upgradeRow } from "../../../../src/durable/migrations/upgradeRow.ts"
import { upgradeStore } from "../../../../src/durable/migrations/upgradeStore.ts"
import { rowOf } from "../../../protocol/rowModel.ts"
import { claim } from "../../../protocol/support.ts"

describe("upgradeRow", () => {
  const headless = rowOf({})
  const amended = rowOf({ version: 4, id: "w.1+x", indexed: ["entry"], collections: new Map([["own", "g0"]]) })
  const alone = { directory: undefined, record: undefined }
  const recordOf = (epoch: number, living: string | undefined, ...ended: Array<string>): DurableName => ({
    epoch,
    holder: "5/a",
    claim: living === undefined ? undefined : claim(epoch, [living]),
    ended: ended.map((registration) => ({ registration, atMs: 1 }))
  })
  const directoryOf = (continuity: number) => msgpack.encode([continuity, [["books", "g1"]]]).slice()

  describe.each([["without a head", headless], ["whose head lists no registration", amended]])("a row %s", (_, row) => {
    it.each<[string, DurableName | undefined, ReadonlyArray<string>]>([
      ["no record", undefined, ["9/5/a"]],
      ["a claim", recordOf(3, "r"), ["r"]],
      ["a claim of a higher epoch, after a deletion", recordOf(8, "r", "q"), ["r"]],
      ["a deletion at the row's epoch", recordOf(3, undefined, "p", "q"), ["p", "q"]],
      ["a deletion below the row's epoch", recordOf(2, undefined, "q"), ["q"]],
      ["a record that lists nothing", recordOf(0, undefined), ["9/5/a"]]
    ])("keeps its data, and gets its registrations from %s", (_, record, registrations) => {
      const upgraded = upgradeRow(row, { ...alone, record })
      expect(upgraded.head.registrations).toEqual(registrations)
      expect({ ...upgraded, head: row.head }).toEqual(row)
      expect([isOldRow(row), isOldRow(upgraded)]).toEqual([true, false])
    })
  })

  it.each([
    ["a state", headless, 4],
    ["the marker of a deletion, which was written under the next epoch", rowOf({}, { type: "" }), 5]
  ])("puts the next commit above the writer of %s", (_, row, version) => {
    expect(Rows.preconditionOf(upgradeRow(row, alone)).version).toBe(version)
  })

  it("gives a row an id that is a commit and no amendment, whatever its node is called", () => {
    const { head } = upgradeRow(rowOf({}, { holder: "5/a+b.c" }), alone)
    expect([Rows.isAmendment(head), Rows.isCommitInRanges([Rows.commitOf(head)], head)]).toEqual([false, true])
  })

  it.each([
    ["the directory of its lineage", headless, 4, ["books"]],
    ["no directory of another lineage", headless, 5, []],
    ["its own head before the directory", amended, 4, ["own"]]
  ])("takes the collections from %s", (_, row, continuity, names) => {
    const { collections } = upgradeRow(row, { ...alone, directory: directoryOf(continuity) }).head
    expect([...collections.keys()]).toEqual(names)
  })

  it("changes only the registrations of a head", () => {
    expect({ ...upgradeRow(amended, alone).head, registrations: [] }).toEqual(amended.head)
  })

  it.each([
    ["a state", rowOf({ version: 1, id: "w.1", registrations: ["r"] })],
    ["a deletion", rowOf({ version: 2, id: "e.0", ended: ["r"] }, { type: "" })]
  ])("leaves the current row of %s alone", (_, row) => {
    expect(upgradeRow(row, { ...alone, record: recordOf(9, undefined, "q") })).toBe(row)
  })
})

describe("upgradeStore", () => {
  const whole: Build = { ...NO_BUILD, version: 7, generation: 2, phase: "whole" }
  const voided: Build = { ...NO_BUILD, version: 7 }
  const upgrade = (tickets: number, log: TicketLog | undefined, isWritable = true) => {
    const written: Array<Build> = []
    const builds = Effect.runSync(upgradeStore(new Map([["i", { ...whole, tickets }]]), {
      readTickets: tickets === ALL_TICKETS ? Effect.die("a current build needs no tickets") : Effect.succeed(log),
      write: (_, build) => {
        written.push(build)
        return isWritable ? Effect.succeed({ ...build, version: 8 }) : Effect.fail("another host was first")
      }
    }))
    return { build: builds.get("i"), written }
  }

  it.each<[string, TicketLog | undefined, Build]>([
    ["the store has no tickets", undefined, whole],
    ["only checked tickets lack the mark", { count: 3, tickets: ["c+", "b", "a"] }, whole],
    ["the store has lost tickets", { count: 1, tickets: ["a"] }, whole],
    ["a later ticket lacks the mark", { count: 4, tickets: ["d+", "c", "b+", "a+"] }, voided],
    ["a later ticket has left the log", { count: 5, tickets: ["e+", "d+"] }, voided]
  ])("stores its verdict on a build that has checked two tickets if %s", (_, log, expected) => {
    expect(upgrade(2, log)).toEqual({ build: { ...expected, version: 8 }, written: [expected] })
    expect(upgrade(2, log, false).build).toEqual(expected)
  })

  it("makes no request for a current build", () => {
    expect(upgrade(ALL_TICKETS, undefined)).toEqual({ build: whole, written: [] })
  })
})

describe("upgradeProjection", () => {
  const writer = { schema: "s", version: "", table: "t", place: "p", sinceVersion: 2 ** 41 }
  const built = admitWriter(NO_IDENTITY_RECORD, writer)
  const changed = { ...built, hasChanged: true }

  it.each<[string, IdentityRecord, WriterTraces, IdentityRecord]>([
    ["a new projection", NO_IDENTITY_RECORD, { compared: null }, NO_IDENTITY_RECORD],
    ["a table without an identity", NO_IDENTITY_RECORD, { compared: {} }, { ...built, sinceVersion: 2 ** 40 }],
    ["a changed identity", changed, { compared: {}, writerBoot: 1 }, changed],
    ["an unchanged identity after a writer without one", built, { compared: {} }, built],
    ["a changed identity after a writer without one", changed, { compared: {} }, { ...changed, isOutdated: true }]
  ])("handles %s", (_, record, traces, expected) => {
    expect(admitWriter(upgradeProjection(record, traces, writer), writer)).toEqual(admitWriter(expected, writer))
  })
})
