/** All decoders of external data, with valid input and the errors of each. */
import { Effect, Exit, Schema } from "effect"
import { parseList } from "../../adapters/discovery/addressLists.ts"
import { type Decode, decodeRange, decodeStatus, decodeTxn, decodeWatch } from "../../adapters/etcd/messages.ts"
import { Instances } from "../../adapters/discovery/consul.ts"
import { hostsOf, ResourceEvent, ResourceList } from "../../adapters/discovery/kubernetesResponses.ts"
import * as Datagram from "../../adapters/discovery/lan/datagram.ts"
import { decodeSwim, decodeSync, encodeSwim, encodeSync } from "../../adapters/gossip/frames.ts"
import { decodeFile } from "../../adapters/snapshots/format.ts"
import { makeHello, parseHelloWithProofs, readHello } from "../../adapters/websocket/handshake.ts"
import { signing } from "../../adapters/websocket/signing.ts"
import { decodeEntry, decodeMember, decodeName, decodeState } from "../../src/membership/strict/keyLayout.ts"
import { decodeDedup } from "../../src/process/image/dedupTable.ts"
import { msgpack } from "../../src/protocol/wire/codec.ts"
import { checkPatch, patchFormat } from "../../src/protocol/wire/patches.ts"
import { relayFrame } from "../../src/protocol/wire/relayFrames.ts"
import * as Sends from "../../src/durable/sends/codec.ts"
import { decodeSettings, encodeSettings } from "../../src/protocol/rules/settings.ts"
import { decodeSnapshot, encodeSnapshot } from "../../src/protocol/rules/snapshots.ts"
import { asArray, changeFormat } from "../../src/protocol/wire/wire.ts"
import { encodeFile } from "../adapters/snapshots/folders.ts"
import { delivery, ledger, receipts } from "../protocol/sendSamples.ts"
import { claim, entry, tombstone } from "../protocol/support.ts"
import { onTheWire } from "./requests.ts"
import { Method } from "../../src/messaging/requests/table.ts"

export interface Decoder {
  /** The decoder's input: the value of a frame, a text, or bytes. */
  readonly of: "frame" | "json" | "text" | "bytes"
  readonly right: ReadonlyArray<unknown>
  /** Throws nothing but `BadFrame`, and that only for frames. */
  readonly read: (input: never) => unknown
}

const frame = (read: (u: unknown) => unknown, ...right: ReadonlyArray<unknown>): Decoder => ({
  of: "frame",
  right,
  read
})
const json = (read: (text: string) => unknown, ...right: ReadonlyArray<unknown>): Decoder => ({
  of: "json",
  right,
  read
})
const bytes = (read: (given: Uint8Array) => unknown, ...right: ReadonlyArray<Uint8Array>): Decoder => ({
  of: "bytes",
  right,
  read
})

const decodeJson = <S extends Schema.ConstraintDecoder<unknown>>(schema: S) =>
  Schema.decodeUnknownExit(Schema.fromJsonString(schema))

/** An answer of etcd's gateway, which has read the JSON. */
const etcd = <A>(decode: Decode<A>, text: string) => {
  const parsed = decodeJson(Schema.Unknown)(text)
  return Exit.isSuccess(parsed) ? Effect.runSyncExit(decode(parsed.value)) : parsed
}

const cluster = { cluster: "default", ...signing(["secret"]) }
const update = {
  id: "a",
  boot: 5,
  incarnation: 1,
  status: "alive",
  address: "10.0.0.1:4100",
  synced: true,
  labels: { zone: "x" }
} as const
const extras = {
  aliases: ["also"],
  timers: [{ id: "t", atMs: 5, everyMs: 1000, tag: "Tick", payload: null }],
  leaseMs: 1000,
  link: { strategy: "one_for_all", names: ["a", "b"], failed: 0, answered: 0 },
  isDown: false,
  replicas: { epoch: 1, seq: 2, nodes: ["5/a"], after: [] }
} as const
const full = claim(7, ["1/5/a"], { groups: ["g"], metadata: { a: 1 }, extras })
const hello = makeHello("default", { id: "a", boot: 5, address: "10.0.0.1:4100" })
const key = { key: "YQ==", value: "Yg==", create_revision: "1", mod_revision: "2", version: "1", lease: "0" }
const header = { cluster_id: "1", member_id: "2", revision: "3", raft_term: "4" }
const pod = {
  metadata: { resourceVersion: "5" },
  status: { phase: "Running", podIP: "10.0.0.1" },
  endpoints: [{ addresses: ["10.0.0.2"], conditions: { terminating: false } }]
}

export const decoders: Readonly<Record<string, Decoder>> = {
  "a greeting": json(readHello, hello),
  "a greeting with proofs": json((text) => {
    const [said, ...proofs] = parseHelloWithProofs(text)
    return said === "" ? undefined : proofs
  }, [
    JSON.stringify(hello),
    "proof",
    "proof"
  ]),
  "membership": frame(
    decodeSwim,
    encodeSwim({ _tag: "Ack", seq: 1, updates: [update, { ...update, status: "dead", goneMs: 5 }], digest: 7 }),
    encodeSwim({ _tag: "State", updates: [update], answer: true, digest: 7 }),
    encodeSwim({ _tag: "Nack", seq: 1, outcome: "refused" })
  ),
  "sections": frame(
    decodeSync,
    encodeSync({
      _tag: "Deltas",
      deltas: [{
        section: "5/a",
        from: 0,
        to: 9,
        swept: 1,
        entries: [["nS\nname", 2, entry(full, tombstone(3, ["1/5/b"]))], ["sS", 3, {
          types: ["T"],
          placement: "p",
          maxChildren: 5
        }]]
      }],
      complete: true,
      awaited: true,
      floor: 1
    }),
    encodeSync({
      _tag: "Digest",
      keys: 0,
      requests: { latest: 0, answered: 0 },
      versions: new Map([["5/a", 9]]),
      buried: new Map([["5/b", 2]]),
      synced: true,
      floor: 1,
      wants: true
    })
  ),
  "ways round": frame(
    relayFrame.decode,
    relayFrame.encode({ _tag: "From", id: "a", boot: 5, address: "", session: 1, message: [0] }),
    relayFrame.encode({ _tag: "Pass", to: "a", session: 1, lane: "user", message: [4, 1, 2, true, new Uint8Array(3)] })
  ),
  "a change": frame(
    changeFormat.decode,
    changeFormat.encode({ _tag: "SetTimer", timer: extras.timers[0] }),
    changeFormat.encode({ _tag: "Link", link: extras.link })
  ),
  "what was handled": frame((u) => decodeDedup(u, 0), [[["5/a", 1, 100, [0, 7]]], [["5/a", 1, 2]], [["5/a", 3]]]),
  "a snapshot": frame(
    decodeSnapshot,
    encodeSnapshot({
      epoch: 1,
      seq: 2,
      holder: "5/a",
      after: ["1/5/b"],
      takenMs: 3,
      continuity: 4,
      isComplete: true,
      type: "T",
      state: new Uint8Array(5),
      handled: [[], [], []]
    })
  ),
  "a patch": frame(
    (u) => checkPatch(patchFormat.decode(u), 10, 100),
    patchFormat.encode({ length: 12, tail: 3, parts: [[2, new Uint8Array(4)]] })
  ),
  "settings": frame(
    decodeSettings,
    encodeSettings([{ option: "preset", of: [], value: "lan" }, { option: "process types", of: ["S"], value: ["T"] }])
  ),
  "a datagram": bytes(
    (given) => Datagram.decode(Buffer.from(given), cluster),
    Datagram.encode(
      {
        address: "10.0.0.1:4100",
        wantsReply: true,
        cluster: "default",
        receivedNonces: ["0011223344556677"],
        nonce: "0011223344556677"
      },
      cluster
    )
  ),
  "a list of hosts": {
    of: "text",
    right: ["\ufeff10.0.0.1\r\n# comment\r\nnode-2.example:4200\n[fd00::3]:4100\n", "a:1, b:2 c:3"],
    read: parseList
  },
  "pods": json((text) => {
    const list = decodeJson(ResourceList)(text)
    return Exit.isSuccess(list) ? (list.value.items ?? []).flatMap(hostsOf) : list
  }, { metadata: { resourceVersion: "5" }, items: [pod, pod] }),
  "news of pods": json(decodeJson(ResourceEvent), { type: "ADDED", object: pod }),
  "instances in Consul": json(Schema.decodeUnknownExit(Instances), [{
    Node: { Address: "10.0.0.1" },
    Service: { Address: "", Port: 4100 }
  }]),
  "keys in etcd": json((text) => etcd(decodeRange, text), { header, kvs: [key, key], count: "2" }),
  "a transaction in etcd": json(
    (text) => etcd(decodeTxn, text),
    { header, succeeded: true, responses: [{ response_range: { header, kvs: [key], count: "1" } }] }
  ),
  "news in etcd": json((text) => etcd(decodeWatch, text), {
    header,
    created: true,
    events: [{ type: "PUT", kv: key }]
  }),
  "the state of etcd": json((text) => etcd(decodeStatus(() => "e"), text), {
    header,
    version: "3.5.0",
    dbSize: "1",
    leader: "5"
  }),
  "a member in a store": bytes(
    (given) => decodeMember("5/a", given),
    msgpack.encode([0, 1, "a:1", true, false, [["k", "v"]]])
  ),
  "an entry in a store": bytes(
    (given) => decodeEntry("nS\nname", given),
    msgpack.encode([1, [null, [["1/5/b"], 3, 0]]])
  ),
  "a name in a store": bytes(decodeName, msgpack.encode(["5/a", 3, true]), msgpack.encode(["name"])),
  "a state in a store": bytes(decodeState, msgpack.encode([3, { count: 1 }])),
  "a ledger of sends": frame(Sends.ledgerFormat.decode, Sends.ledgerFormat.encode(ledger)),
  "a delivery of sends": frame(Sends.deliveryFormat.decode, Sends.deliveryFormat.encode(delivery)),
  "a receipt of sends": frame(Sends.receiptFormat.decode, ...receipts.map(Sends.receiptFormat.encode)),
  "a file of a snapshot": bytes((given) => decodeFile("S", "name", given), encodeFile("S", "name", new Uint8Array(20))),
  ...Object.fromEntries(
    Object.entries(onTheWire).map(([name, [, ...examples]]) => {
      const { body, reply } = Method[name as keyof typeof Method]
      const read = (u: unknown) => [body.decode(asArray(u)[0]), reply.decode(asArray(u)[1])]
      return [`the request ${name} and its reply`, frame(read, ...examples)]
    })
  )
}
