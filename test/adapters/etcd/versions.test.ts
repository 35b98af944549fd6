// Etcd servers with known faults are named in the log, and used nevertheless.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import type { EtcdClient } from "../../../adapters/etcd/EtcdClient.ts"
import * as Memory from "../../../adapters/etcd/memory.ts"
import { isSafeVersion, versionCheck } from "../../../adapters/etcd/versionCheck.ts"

describe("the check of etcd's version", () => {
  it("accepts versions with the fixes of their release line, and all later release lines", () => {
    for (const sound of ["3.4.42", "3.4.45", "3.5.28", "3.5.36", "3.6.9", "3.6.14", "3.7.0", "3.7.0-rc.1", "4.0.0"]) {
      assert.isTrue(isSafeVersion(sound), sound)
    }
    for (const faulty of ["3.3.27", "3.4.23", "3.4.41", "3.5.0", "3.5.27", "3.6.0", "3.6.8", "2.3.8", "what"]) {
      assert.isFalse(isSafeVersion(faulty), faulty)
    }
  })

  it.effect("asks each endpoint, and reports each faulty version once", () =>
    Effect.gen(function* () {
      const memory = yield* Memory.make
      const endpoints = ["http://one", "http://two", "http://three"]
      const client = yield* memory.client({ endpoints })
      yield* memory.fault("unreachable", { endpoint: "http://two" })
      const found = yield* client.statuses ?? Effect.succeed([])
      assert.deepStrictEqual(found.map(({ endpoint }) => endpoint), ["http://one", "http://three"])
      assert.isTrue(found.every(({ version }) => isSafeVersion(version)))

      const said: Array<string> = []
      const logger = Logger.layer([Logger.make(({ message }) => void said.push(String(message)))])
      const old = found.map((status, at) => ({ ...status, version: `3.4.2${at}` }))
      const check = versionCheck({ ...client, statuses: Effect.succeed([...old, ...old, ...found]) })
      const { statuses: _, ...plain }: EtcdClient = { ...client, status: Effect.succeed(old[0]!) }
      yield* Effect.provide(Effect.andThen(Effect.andThen(check, check), versionCheck(plain)), logger)
      assert.deepStrictEqual(said.map((line) => line.slice(0, 30)), [
        "Etcd 3.4.20 at http://one may ",
        "Etcd 3.4.21 at http://three ma",
        "Etcd 3.4.20 at http://one may "
      ])
    }))
})
