import { expect, it } from "@effect/vitest"
import { EventLog } from "../../../src/node/eventLog.ts"
import { stub, times } from "../../support/stubs.ts"

it("similar events share an entry for a minute, with three names and the first detail", () => {
  const log = new EventLog(() => 0)
  for (const name of ["a", "a", "", "b", "c", "d"]) log.add("Crashed", "s", name, "n", name.repeat(400))
  log.add("Crashed", "t", "a", "n")
  for (const atMs of [59_999, 60_000]) log.add("Crashed", "s", "e", "n", "", atMs)
  expect(log.since(0, true)).toMatchObject([
    { count: 7, names: ["a", "b", "c"], detail: "a".repeat(300), untilMs: 59_999 },
    { count: 1, sworm: "t" },
    { count: 1, atMs: 60_000 }
  ])
  expect(log.since(log.version - 1, true).length).toEqual(1)
})

it("routine events evict only routine events, and all events expire after a day", () => {
  let nowMs = 0
  const log = new EventLog(() => nowMs)
  log.add("Crashed", "important", "a")
  times(302, (index) => log.add("Started", `${index % 301}`, "a"))
  expect(log.since(0, true).map(({ sworm }) => sworm)).toEqual(["important", ...times(301, String).slice(2), "0"])
  nowMs = 86_400_000
  expect(log.since(0, true)).toEqual([])
})

it.each([
  ["dead", "alive", false, ["NodeJoined"]],
  ["left", "alive", false, ["NodeJoined"]],
  ["suspect", "alive", false, []],
  ["alive", "suspect", false, ["NodeSuspected"]],
  ["suspect", "dead", false, ["NodeDied"]],
  ["alive", "left", false, ["NodeLeft"]],
  ["alive", "alive", true, ["NodeCordoned"]],
  ["alive", "alive", false, []]
])("a change from %s to %s (cordoned: %s) logs %j", (before, status, cordoned, kinds) => {
  const log = new EventLog(() => 0)
  log.addMemberChange(
    stub({ id: "b", status, cordoned }),
    stub<Parameters<typeof log.addMemberChange>[0]>({ status: before })
  )
  expect(log.since(0, true).map(({ kind }) => kind)).toEqual(kinds)
  expect(log.since(0, false)).toEqual([])
})

it("each restart of a member is a death and a join, also if its death wasn't noticed", () => {
  const log = new EventLog(() => 0)
  const boot = (boot: number) => stub<Parameters<typeof log.addMemberChange>[0]>({ id: "b", status: "alive", boot })
  for (const before of [1, 2, 2]) log.addMemberChange(boot(before + 1), boot(before))
  expect(log.since(0, true).map(({ boot, kind }) => `${kind} ${boot}`))
    .toEqual(["NodeDied 1", "NodeJoined 2", "NodeDied 2", "NodeJoined 3"])
})
