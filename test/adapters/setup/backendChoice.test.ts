import { expect, it } from "@effect/vitest"
import { choose, chooseWithoutDatabase } from "../../../adapters/setup/backendChoice.ts"

const [postgres, etcd, peers] = ["postgres://localhost/app", ["http://localhost:2379"], ["127.0.0.1:4100"]]

it.each([
  [{ database: ":memory:" }, "alone"],
  [{ database: postgres }, "postgres"],
  [{ database: postgres, peers: ["other.invalid"] }, "gossip"],
  [{ database: postgres, peers, etcd }, "etcd"],
  [{ database: "app.db", peers, listen: "[::1]:4101" }, "gossip"]
])("The options %j choose the backend %s", (options, backend) => expect(choose(options)).toMatchObject({ backend }))

it.each([
  [{ database: 1 }, "not a string"],
  [{ database: ":memory:", peers }, "can't share"],
  [{ database: "app.db", peers: [...peers, "other.invalid"] }, "not on loopback"],
  [{ database: "app.db", peers, listen: ":4100" }, "not on loopback"],
  [{ database: postgres, peers: [...peers, 1] }, "give a list"],
  [{ database: postgres, etcd: etcd[0] }, "list of endpoints"],
  [{ database: postgres, leaseTtl: -1 }, "leaseTtl"]
])("The options %j are rejected: %s", (options, text) => expect(String(choose(options as never))).toContain(text))

it("Without a database, a node uses gossip unless it has etcd", () => {
  expect([{}, { etcd }, { database: "app.db" } as never].map(chooseWithoutDatabase)).toMatchObject([
    { backend: "gossip" },
    { backend: "etcd" },
    { _tag: "InvalidInput" }
  ])
})
