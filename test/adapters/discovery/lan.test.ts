/** The announcements of nodes in a local network, and which of them count: pure code. */
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import {
  decode,
  encode,
  type LanAnnouncement,
  MAX_BYTES,
  MAX_NONCES
} from "../../../adapters/discovery/lan/datagram.ts"
import { chooseInterfaces } from "../../../adapters/discovery/lan/interfaces.ts"
import { Neighbours, RETENTION_MS } from "../../../adapters/discovery/lan/neighbours.ts"
import { DroppedDatagrams } from "../../../adapters/discovery/lan/droppedDatagrams.ts"
import { signing } from "../../../adapters/websocket/signing.ts"

const self = { cluster: "blue", ...signing(["secret"]) }
const nonceOf = (value: number): string => value.toString(16).padStart(16, "0")
const announcement: LanAnnouncement = {
  wantsReply: true,
  nonce: nonceOf(1),
  cluster: "blue",
  address: "10.0.0.7:4100",
  receivedNonces: [nonceOf(2), nonceOf(3)]
}

describe("an announcement in the local network", () => {
  it("is decoded unchanged", () => {
    const random = seededRandom(1)
    const length = (max: number): number => Math.floor(random() * (max + 1))
    for (let run = 0; run < 200; run++) {
      const cluster = "c".repeat(1 + length(127))
      const told: LanAnnouncement = {
        wantsReply: random() < 0.5,
        nonce: nonceOf(length(1e9)),
        cluster,
        address: random() < 0.1 ? "" : `${"a".repeat(1 + length(60))}.example:${1 + length(65534)}`,
        receivedNonces: Array.from({ length: length(MAX_NONCES) }, () => nonceOf(length(1e9)))
      }
      expect(decode(encode(told, self), { ...self, cluster })).toEqual(told)
    }
  })

  it("always fits into one datagram", () => {
    const host = `${"a.".repeat(125)}aaa`
    const longest = {
      ...announcement,
      cluster: "c".repeat(128),
      address: `${host}:65535`,
      receivedNonces: Array.from({ length: MAX_NONCES }, (_, at) => nonceOf(at))
    }
    const many = signing(["1", "2", "3", "4", "5", "6", "7", "secret"])
    const bytes = encode(longest, many)
    expect(bytes.length).toBeLessThanOrEqual(MAX_BYTES)
    expect(decode(bytes, { ...self, cluster: longest.cluster })).toEqual(longest)
  })

  it("counts only if it is signed with the cluster's secret, and no byte of it was changed", () => {
    const bytes = encode(announcement, self)
    expect(decode(bytes, { cluster: "blue", ...signing(["another"]) })).toBe("secret")
    expect(decode(bytes, { ...self, cluster: "green" })).toBe("cluster")
    for (let at = 0; at < bytes.length; at++) {
      const changed = Buffer.from(bytes)
      changed[at]! ^= 1
      expect(decode(changed, self)).toBeTypeOf("string")
      expect(decode(bytes.subarray(0, at), self)).toBeTypeOf("string")
    }
  })

  it("is accepted from a later release with more fields, but not in another version", () => {
    const said = encode(announcement, self).subarray(0, -33)
    const more = Buffer.concat([said, Buffer.from("more")])
    expect(decode(Buffer.concat([more, self.sign(more), Buffer.of(1)]), self)).toEqual(announcement)
    const next = Buffer.from(said)
    next[3] = 2
    expect(decode(Buffer.concat([next, self.sign(next), Buffer.of(1)]), self)).toBe("version")
  })

  it("is rejected if it is invalid, even if it is signed", () => {
    const random = seededRandom(2)
    const head = encode(announcement, self).subarray(0, 10)
    for (let run = 0; run < 2000; run++) {
      const noise = Buffer.from(Array.from({ length: Math.floor(random() * 80) }, () => Math.floor(random() * 256)))
      expect(decode(noise, self)).toBe("malformed")
      const signed = Buffer.concat([head, noise])
      expect(decode(Buffer.concat([signed, self.sign(signed), Buffer.of(1)]), self)).toBe("malformed")
    }
    for (const address of ["0.0.0.0:4100", ":4100", "not an address", "a:99999"]) {
      expect(decode(encode({ ...announcement, address }, self), self)).toBe("malformed")
    }
    expect(decode(Buffer.alloc(MAX_BYTES + 1), self)).toBe("malformed")
  })
})

describe("neighbours in the local network", () => {
  const make = () => {
    const time = { ms: 0 }
    const neighbours = new Neighbours(() => time.ms, seededRandom(3))
    return { time, neighbours }
  }
  const from = (address: string, ...receivedNonces: ReadonlyArray<string>): LanAnnouncement => ({
    ...announcement,
    address,
    receivedNonces
  })

  it("are listed once they have echoed this node's announcement, and are reported as new only once", () => {
    const { neighbours } = make()
    expect(neighbours.receive(from("a:1"))).toBe(false)
    expect(neighbours.addresses()).toEqual([])
    expect(neighbours.announce(nonceOf(50))).toEqual([announcement.nonce])
    expect(neighbours.receive(from("a:1", nonceOf(49)))).toBe(false)
    expect(neighbours.receive(from("a:1", nonceOf(49), nonceOf(50)))).toBe(true)
    expect(neighbours.receive(from("a:1", nonceOf(50)))).toBe(false)
    expect(neighbours.receive(from("", nonceOf(50)))).toBe(false)
    expect(neighbours.addresses()).toEqual(["a:1"])
  })

  it("expire, and a replayed announcement neither extends nor restores them", () => {
    const { neighbours, time } = make()
    neighbours.announce(nonceOf(50))
    const recorded = from("a:1", nonceOf(50))
    neighbours.receive(recorded)
    time.ms = RETENTION_MS - 1
    neighbours.announce(nonceOf(51))
    expect(neighbours.receive(recorded)).toBe(false)
    expect(neighbours.addresses()).toEqual(["a:1"])
    time.ms = RETENTION_MS
    expect(neighbours.addresses()).toEqual([])
    expect(neighbours.receive(recorded)).toBe(false)
    neighbours.announce(nonceOf(52))
    expect(neighbours.receive(recorded)).toBe(false)
    expect(neighbours.addresses()).toEqual([])
    expect(neighbours.receive(from("a:1", nonceOf(51)))).toBe(true)
  })

  it("take a limited amount of memory", () => {
    const { neighbours } = make()
    neighbours.announce(nonceOf(50))
    for (let at = 0; at < 5000; at++) {
      neighbours.receive({ ...from(`a:${at + 1}`, nonceOf(50)), nonce: nonceOf(100 + at) })
    }
    expect(neighbours.addresses()).toHaveLength(1000)
    const receivedNonces = neighbours.announce(nonceOf(51))
    expect(new Set(receivedNonces).size).toBe(MAX_NONCES)
    // the answered ones are not only the first to arrive
    expect(receivedNonces.some((nonce) => nonce > nonceOf(3000))).toBe(true)
  })
})

describe("many datagrams at once", () => {
  it.effect("are read up to a limit, and again after the next report", () =>
    Effect.gen(function* () {
      const refusals = new DroppedDatagrams("A test")
      const flooded = (): number =>
        Array.from({ length: 10_000 }, () => refusals.isFlooded("127.0.0.1")).filter(Boolean).length
      expect(flooded()).toBe(7500)
      expect(flooded()).toBe(10_000)
      yield* refusals.report
      expect(flooded()).toBe(7500)
    }))
})

describe("the network interfaces for announcements", () => {
  const info = (address: string, internal: boolean, netmask = "255.255.255.0") => ({
    address,
    internal,
    netmask,
    mac: "",
    cidr: null,
    ...address.includes(":") ? { family: "IPv6" as const, scopeid: 0 } : { family: "IPv4" as const }
  })
  const lo = [info("127.0.0.1", true, "255.0.0.0"), info("::1", true)]
  const second = { "eth0": [info("10.0.0.1", false), info("10.0.0.2", false)], "eth0:1": [info("10.0.0.3", false)] }
  const all = {
    lo,
    wlan0: [info("10.1.2.3", false, "255.255.240.0"), info("fe80::1", false)],
    docker0: [info("172.17.0.1", false)]
  }

  it.each([
    ["all that are connected", all, undefined, false, ["10.1.2.3", "172.17.0.1"]],
    ["the loopback interface for a node that listens only there", all, undefined, true, ["127.0.0.1"]],
    ["the loopback interface without a network", { lo }, undefined, false, ["127.0.0.1"]],
    ["one by its name", all, "docker0", false, ["172.17.0.1"]],
    ["one by its address", all, "10.1.2.3", false, ["10.1.2.3"]],
    ["one address of each", second, undefined, false, ["10.0.0.1"]],
    ["the chosen address of several", second, "10.0.0.3", false, ["10.0.0.3"]],
    ["none if it doesn't exist", all, "eth7", false, 'there is no network interface "eth7"'],
    ["none without IPv4", {}, undefined, false, "there is no network interface with an IPv4 address"],
    [
      "none if nobody could reach the node",
      all,
      "wlan0",
      true,
      `this node listens on loopback, which "wlan0" doesn't lead to: set the option listen of its transport`
    ]
  ])("%s", (_, interfaces, wanted, isLocal, addresses) => {
    const chosen = chooseInterfaces(interfaces, wanted, isLocal)
    expect(typeof chosen === "string" ? chosen : chosen.map(({ address }) => address)).toEqual(addresses)
  })

  it("each have the broadcast address of their subnet", () => {
    expect(chooseInterfaces(all, "wlan0", false)).toMatchObject([{ broadcast: "10.1.15.255" }])
    expect(chooseInterfaces(all, "lo", false)).toMatchObject([{ broadcast: "127.255.255.255" }])
  })
})
