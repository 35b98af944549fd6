/** Tests when a projection's table counts as outdated, and when its rebuild may begin. */
import { expect, it } from "vitest"
import {
  admitWriter,
  beginRebuild,
  firstOwnVersion,
  hasStoredIdentity,
  type IdentityRecord,
  isDeployUnfinished,
  NO_IDENTITY_RECORD,
  observeHosts,
  type ProjectionHost,
  type ProjectionIdentity,
  recordAcceptedRow,
  requestRebuild,
  UNKNOWN_IDENTITY
} from "../../src/durable/projections/identityRules.ts"

const DAY_MS = 86_400_000
const writer = { schema: "s", version: "", table: "t", place: "p", sinceVersion: 5 }
const built = admitWriter(NO_IDENTITY_RECORD, writer)
const hostsOf = (...changes: ReadonlyArray<Partial<ProjectionHost>>): ReadonlyArray<ProjectionHost> =>
  changes.map((change, boot) => ({ schema: "s", version: "", table: "t", boot, ...change }))

it.each<[string, IdentityRecord, ReadonlyArray<Partial<ProjectionHost>>, isOutdated: boolean, mustWait: boolean]>([
  ["nothing has changed", built, [{}, {}], false, false],
  ["a host has no writer", built, [{}, { table: null }], false, false],
  ["one host has another schema", built, [{}, { schema: "x" }], true, true],
  ["one host has another table", built, [{}, { table: "x" }], true, true],
  ["all hosts have another version", built, [{ version: "2" }, { version: "2" }], true, false],
  ["0.5.0 has built the table", NO_IDENTITY_RECORD, [{}], false, false],
  ["a host has 0.5.0", built, [{}, UNKNOWN_IDENTITY], false, true],
  ["the upgrade from 0.5.0 adds a version", NO_IDENTITY_RECORD, [{ version: "1" }, UNKNOWN_IDENTITY], true, true],
  ["another identity has come and gone", { ...built, isOutdated: true }, [{}], true, false]
])("the identity of a table if %s", (_, record, changes, isOutdated, mustWait) => {
  const hosts = hostsOf(...changes)
  expect([observeHosts(record, hosts, 0).isOutdated, isDeployUnfinished(hosts)]).toEqual([isOutdated, mustWait])
})

it.each<[string, Partial<ProjectionIdentity>, canary: Partial<ProjectionHost>, hasIt: boolean]>([
  ["has the old schema", {}, { schema: "x" }, true],
  ["has the new schema", { schema: "x" }, { schema: "x" }, false],
  ["has the old version", {}, { version: "2" }, true],
  ["has the new version", { version: "2" }, { version: "2" }, false],
  ["has the old table", {}, { table: "x" }, true],
  ["has the new table", { table: "x" }, { table: "x" }, false],
  ["has a version that no host has", { version: "3" }, { schema: "x" }, false],
  ["has only one of two old parts", { version: "2" }, { schema: "x", version: "2" }, false],
  ["knows no table, and the hosts have the same one", { table: null }, { schema: "x" }, true],
  ["knows no table, and the hosts have different ones", { table: null }, { table: "x" }, false],
  ["runs beside a host of 0.5.0", {}, UNKNOWN_IDENTITY, true]
])("whether a caller has the stored identity if it %s", (_, caller, canary, hasIt) => {
  expect(hasStoredIdentity({ ...writer, ...caller }, built, hostsOf({}, canary))).toBe(hasIt)
})

it("no caller has the stored identity if the hosts differ in a part that the record lacks", () => {
  const hosts = hostsOf({}, { schema: "x" })
  expect(hosts.map((caller) => hasStoredIdentity(caller, NO_IDENTITY_RECORD, hosts))).toEqual([false, false])
})

it("a writer of another table or database outdates the identity, and owns only the rows that it writes", () => {
  const admit = (change: object) => admitWriter(built, { ...writer, sinceVersion: 9, ...change })
  expect([admit({}), admit({ table: "x" }), admit({ place: "x" }), admit({ schema: "x" })]).toMatchObject([
    { isOutdated: false, sinceVersion: 5 },
    { isOutdated: true, sinceVersion: 9 },
    { isOutdated: true, sinceVersion: 9 },
    { isOutdated: true, sinceVersion: 5, schema: "s" }
  ])
})

it("a version shows that a row is the projection's own only after the same table has accepted a row", () => {
  const [accepted, other] = [recordAcceptedRow(built, writer), { ...writer, table: "x" }]
  const moved = admitWriter(accepted, other)
  const records = [built, accepted, admitWriter(accepted, writer), moved, recordAcceptedRow(moved, writer)]
  const NONE = Number.MAX_SAFE_INTEGER
  expect(records.map(firstOwnVersion)).toEqual([NONE, 5, 5, NONE, NONE])
})

it("a request confirms only the rebuild that is already due", () => {
  expect(requestRebuild(built, hostsOf({}), 0, 0).isConfirmed).toBe(false)
  const confirmed = requestRebuild(built, hostsOf({ version: "2" }), 0, 0)
  expect(confirmed.isConfirmed).toBe(true)
  expect(beginRebuild(confirmed, { ...writer, version: "2" })).toEqual({ ...built, version: "2", hasChanged: true })
})

it("a requested rebuild is repeated if all older hosts leave within a day", () => {
  const requested = requestRebuild(built, hostsOf({}, {}, {}), 2, 0)
  const isRepeated = (boots: ReadonlyArray<number>, wallMs: number) =>
    observeHosts(requested, hostsOf(...boots.map((boot) => ({ boot }))), wallMs).isOutdated
  expect([isRepeated([1, 2, 3], 1), isRepeated([2, 3], 1), isRepeated([2, 3], DAY_MS)]).toEqual([false, true, false])
  expect(requestRebuild(built, hostsOf({}, {}), 0, 0).repeats).toEqual([])
})
