import { expect, it } from "@effect/vitest"
import { stripVTControlCharacters } from "node:util"
import { doctorOutput, statusOf } from "../../../adapters/cli/status.ts"

const difference = { of: ["s"], option: "replicas", nodes: ["b"], follows: "risky", advice: "Fix it" }
const finding = (of: string, fields: object = {}): never =>
  ({ of, isWell: false, text: "slow", advice: "wait", ...fields }) as never

it.each<[object, Array<string>]>([
  [{ ok: false }, ['"a" is not ready: joining']],
  [{ members: [{ id: "b", status: "dead" }, { id: "c", status: "suspect" }] }, ['"b" is dead', '"c" is suspect']],
  [{ members: [{ id: "b", status: "dead" }], replaced: ["b"] }, []],
  [{ differences: [difference, { ...difference, matters: true }] }, ["s replicas differs on b: risky. Fix it"]],
  [{ findings: [finding("load"), finding("store", { isWell: true })] }, []],
  [{ findings: [finding("store", { condition: "X" }), finding("processes")] }, [
    "slow [X]. What to do: wait",
    "slow. What to do: wait"
  ]]
])("The status fails exactly if it lists a problem: %j", (fields, problems) => {
  const responses = {
    self: "a",
    members: [],
    replaced: [],
    differences: [],
    ok: true,
    why: "joining",
    findings: [],
    ...fields
  }
  expect(statusOf(responses as never, [], responses, responses.findings)).toMatchObject({
    json: { problems },
    isFailure: problems.length > 0
  })
})

it("The summary counts the live nodes, and the names of all sworms", () => {
  const members = { members: [{ status: "alive" }, { status: "left" }], differences: [] }
  const { text } = statusOf(
    members as never,
    [{ names: 1, asleep: 4 }, { names: 2 }] as never,
    { ok: true, why: "" },
    []
  )
  expect(stripVTControlCharacters(text)).toBe("1 node, 3 names in 2 sworms, and 4 asleep\nAll is well")
})

it.each([[{ isWell: true }, "ok  slow", false], [{ isWell: true, isNotice: true }, "--  slow\n    wait", false], [
  {},
  "!!  slow\n    wait",
  true
]])("The doctor prints %j as %j", (fields, text, isFailure) => {
  const output = doctorOutput([finding("load", fields)])
  expect([stripVTControlCharacters(output.text), output.isFailure]).toEqual([text, isFailure])
})
