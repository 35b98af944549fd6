// A state that doesn't match its schema can't move: the reason is reported, and its last snapshot continues.
import { assert, describe, it } from "@effect/vitest"
import { TIMEOUT_MS } from "../support.ts"
import { clientOf, clusterOf, type Kind, register, state, type Versions } from "../versions.ts"

const NAME = "cart@old1"

/** Registers a process on "old1", and gives it a state that doesn't fit its schema. */
const spoilt = async (cluster: Versions, kind: Kind): Promise<void> => {
  await register(cluster, "old1", NAME, kind)
  await cluster.get("old1", (users) => clientOf(users, NAME, kind).Visit())
  await cluster.pass(3000)
  await cluster.get("old1", (users) => clientOf(users, NAME, kind).Set({ visits: 9.99 }))
}

describe("a state that doesn't fit its schema", { timeout: TIMEOUT_MS }, () => {
  it("is lost when its node leaves if it has no snapshot, and a warning says which state was lost and why", async () => {
    const cluster = clusterOf()
    await cluster.form("old1", "old2")
    const { machine } = cluster.world.nodes.get("old1")!
    await spoilt(cluster, "User")
    await cluster.leave("old1")
    assert.match(machine.warnings.join("\n"), /"cart@old1" of "Users" has lost its state: .*integer.*from its args/s)
    assert.strictEqual(await state(cluster, "old2", NAME), `{"visits":0}`)
  })

  it("is reported once while it can't be stored, and its last snapshot continues when its node leaves", async () => {
    const cluster = clusterOf()
    await cluster.form("old1", "old2")
    const { machine } = cluster.world.nodes.get("old1")!
    await spoilt(cluster, "Guest")
    await cluster.until("it is said", () => machine.warnings.length > 0)
    await cluster.get("old1", (users) => clientOf(users, NAME, "Guest").Set({ visits: 9.98 }))
    await cluster.pass(3000)
    assert.lengthOf(machine.warnings, 1)
    assert.match(machine.warnings[0]!, /"cart@old1" of "Users" is not kept elsewhere: .*integer/s)
    await cluster.leave("old1")
    assert.match(machine.warnings.join("\n"), /"cart@old1" of "Users" has dropped a state: .*from its last snapshot/s)
    assert.strictEqual(await state(cluster, "old2", NAME, "Guest"), `{"visits":1}`)
  })

  it("isn't encoded just to log a warning if the last node is out of memory", async () => {
    let usedBytes = 0
    const cluster = clusterOf({ memory: () => () => [{ of: "heap", usedBytes, limitBytes: 2 ** 30 }] })
    await cluster.form("old1")
    const { machine } = cluster.world.nodes.get("old1")!
    await spoilt(cluster, "User")
    usedBytes = 2 ** 30
    await cluster.pass(100)
    await cluster.leave("old1")
    assert.include(machine.warnings.join("\n"), "The last node of this cluster leaves")
    assert.notInclude(machine.warnings.join("\n"), "doesn't fit its schema")
  })

  it("is reported when the last node leaves", async () => {
    const cluster = clusterOf()
    await cluster.form("old1")
    const { machine } = cluster.world.nodes.get("old1")!
    await spoilt(cluster, "User")
    await cluster.leave("old1")
    assert.match(
      machine.warnings.join("\n"),
      /"cart@old1" of "Users" doesn't fit its schema.* Correct the schema.*integer/s
    )
  })
})
