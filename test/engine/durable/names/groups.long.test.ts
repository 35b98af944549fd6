// A group has many sleeping members, which wake slowly.
import { assert, describe, it } from "@effect/vitest"
import { Exit } from "effect"
import { TIMEOUT_MS } from "../../support.ts"
import { warningsOf, withLine } from "./crowds.ts"
import { asleep, news } from "./groupsFixtures.ts"

describe("a message to a group of sleeping processes", { timeout: TIMEOUT_MS }, () => {
  it("reaches all members, however long waking them takes", async () => {
    const { names, serial, stores, cluster } = await asleep(400)
    serial.readMs = 15
    const published = cluster.begin("a", news)
    await cluster.pass(500)
    assert.isFalse(cluster.isRegistered("a", names.at(-1)!), "the last member is not woken yet")
    assert.deepStrictEqual(await cluster.ended(published), Exit.succeed(names.length))
    await cluster.pass(1000)
    assert.strictEqual(withLine(stores, names, "news").length, names.length)
    assert.strictEqual(warningsOf(cluster), "")
  })
})
