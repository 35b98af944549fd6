/** The rules by which all sessions of a client stay on one server. */
import { describe, expect, it } from "@effect/vitest"
import { CurrentServer, type ServerRole } from "../../../adapters/postgres/CurrentServer.ts"

const open = (labels: ReadonlyArray<string>, leastRole?: ServerRole) => {
  const current = new CurrentServer(labels.map((label) => ({ label, configs: [] })), leastRole)
  const closings = { count: 0 }
  current.left.listen(() => closings.count++)
  const admit = (label: string, role: ServerRole = "primary", server = label) => current.admit(label, { role, server })
  return { admit, closings, current }
}

it.each(
  [
    [["a"], "primary", [0, "read-only", "standby"]],
    [["a"], "read-only", [0, 0, "standby"]],
    [["a"], "standby", [0, 0, 0]],
    [["a", "b"], "standby", [0, "read-only", "standby"]]
  ] as const
)("a client of %j that accepts at least %s admits %j", (labels, leastRole, expected) => {
  const roles = ["primary", "read-only", "standby"] as const
  expect(roles.map((role) => open(labels, leastRole).admit("a", role))).toEqual(expected)
})

describe("all sessions close", () => {
  it("once, however many of them can't write, and then only a primary is admitted", () => {
    const { admit, closings, current } = open(["a"], "standby")
    admit("a")
    current.leave(0)
    current.leave(0)
    expect([closings.count, current.term, admit("a", "read-only")]).toEqual([1, 1, "read-only"])
  })

  it("if a login finds that their server is read-only, but not if it passes a standby", () => {
    const { admit, closings } = open(["a", "b"])
    admit("a")
    admit("b", "standby")
    expect(closings.count).toBe(0)
    admit("a", "read-only")
    expect(closings.count).toBe(1)
  })

  it("if a login reaches another primary under the same name, and that login stays", () => {
    const { admit, closings, current } = open(["a"])
    expect([admit("a"), admit("a"), closings.count]).toEqual([0, 0, 0])
    expect([admit("a", "primary", "promoted"), current.term, closings.count]).toEqual([1, 1, 1])
  })
})

it("the server that has the sessions is tried first", () => {
  const { admit, current } = open(["a", "b", "c"])
  admit("c")
  expect(current.servers.map(({ label }) => label)).toEqual(["c", "a", "b"])
})
