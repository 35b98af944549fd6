/** Calls between two operating-system processes on loopback. */
import { Context, Effect, Layer } from "effect"
import { Membership } from "@sworm/sworm"
import type { Tls } from "@sworm/sworm/websocket"
import { currentRuntimeName } from "../scripts/runtimes.ts"
import { hasOpenssl } from "../test/support/certificates.ts"
import { anAuthority } from "../test/adapters/websocket/certificates.ts"
import { Callees } from "./callees.ts"
import { concurrently, Counter, Counters, nodeLayer } from "./counters.ts"
import { notify } from "./logs.ts"
import {
  eachWanted,
  type Figure,
  type Figures,
  lasting,
  measure,
  median,
  type Options,
  roundMsOf,
  seconds,
  type Yardstick
} from "./measure.ts"
import { start } from "./program.ts"
import { connectMoleculer, freePort } from "./yardsticks/moleculer.ts"
import { isInstalled } from "./yardsticks/packages.ts"
import { connectEcho } from "./yardsticks/rawWs.ts"
import { connectEntities } from "./yardsticks/remoteEntities.ts"

const CALLERS = 100

interface Caller {
  /** Durations of the calls, in seconds. */
  readonly each: (calls: number) => Promise<Array<number>>
  /** Calls per second by this many callers together. */
  readonly concurrently: (callers: number, calls: number) => Promise<number>
  readonly end: () => unknown
}

/** A program that calls the one process that runs on the other node. */
const connectSworm = async (address: string, tls?: Tls): Promise<Caller> => {
  const node = await start(Counters.layerClient.pipe(Layer.provideMerge(nodeLayer("caller", [address], tls))))
  const counters = Context.get(node.context, Counters)
  await node.run(Effect.flatMap(Membership.Membership, ({ awaitSynced }) => awaitSynced))
  await node.run(counters.register("far", Counter, { start: 0 }))
  const client = counters.client(Counter, "far")
  return {
    each: async (calls) => {
      const took: Array<number> = []
      await node.run(Effect.gen(function* () {
        for (let i = 0; i < calls; i++) {
          const since = performance.now()
          yield* client.Increment({ by: 1 })
          took.push((performance.now() - since) / 1000)
        }
      }))
      return took
    },
    concurrently: async (callers, calls) =>
      calls / await seconds(() => node.run(concurrently(callers, calls, () => client.Increment({ by: 1 })))),
    end: node.end
  }
}

/** Connects to other libraries that answer calls in another process. One that doesn't start is logged, and left out. */
const connectPeers = async (callees: Callees): Promise<ReadonlyArray<readonly [name: string, caller: Caller]>> => {
  const found: Array<readonly [string, Caller]> = []
  const attempt = async (name: string, connect: () => Promise<Caller | undefined>): Promise<void> => {
    try {
      const caller = await connect()
      if (caller !== undefined) found.push([name, caller])
    } catch (error) {
      notify(`${name} does not come up on ${currentRuntimeName}, it is left out: ${error}`)
    }
  }
  await attempt("effect-cluster", async () => connectEntities(Number(await callees.start("entities"))))
  await attempt("moleculer", async () => {
    if (!isInstalled("moleculer")) return undefined
    const urls = [`127.0.0.1:${await freePort()}/callee`, `127.0.0.1:${await freePort()}/caller`]
    await callees.start("moleculer", ["--urls", urls.join(",")])
    return await connectMoleculer(urls)
  })
  return found
}

type Echo = Awaited<ReturnType<typeof connectEcho>>
type Peers = Awaited<ReturnType<typeof connectPeers>>

const p50us = (took: ReadonlyArray<number>): number => median(took) * 1e6

const inSequence = (caller: Caller, echo: Echo, peers: Peers, options: Options): Promise<void> => {
  const calls = options.quick ? 1000 : 10_000
  const figure: Figure = {
    id: "call.remote",
    unit: "us",
    params: { calls },
    round: async () => p50us(await caller.each(calls)),
    yardsticks: [
      { name: "raw ws ping-pong, 32 bytes", round: async () => p50us(await echo.each(calls)) },
      ...peers.map(([name, peer]): Yardstick => ({ name, round: async () => p50us(await peer.each(calls / 5)) }))
    ]
  }
  return measure(figure, options)
}

const concurrent = (caller: Caller, echo: Echo, peers: Peers, options: Options): Promise<void> => {
  const roundMs = roundMsOf(options)
  const warmUp = options.quick ? 10_000 : 50_000
  const figure: Figure = {
    id: "call.remote.100",
    unit: "ops/s",
    params: { callers: CALLERS, roundMs },
    round: lasting(roundMs, warmUp, (calls) => caller.concurrently(CALLERS, calls)),
    yardsticks: [
      {
        name: "raw ws, 100-byte messages, 100 under way",
        round: lasting(roundMs, warmUp, (calls) => echo.underWay(calls, CALLERS))
      },
      {
        name: "raw ws, 100-byte messages in frames of 64 KiB",
        suffix: "frames",
        round: lasting(roundMs, warmUp * 10, echo.inFrames)
      },
      ...peers.map(([name, peer]): Yardstick => ({
        name,
        round: lasting(roundMs, warmUp / 5, (calls) => peer.concurrently(CALLERS, calls))
      }))
    ]
  }
  return measure(figure, options)
}

/** Measures the same calls over TLS, compared with those without. */
const overTls = async (callees: Callees, plain: Caller, options: Options): Promise<void> => {
  if (!hasOpenssl) throw new Error("it needs openssl, for its certificates")
  const certificates = await Effect.runPromise(
    Effect.scoped(Effect.map(anAuthority, ({ ca, issue }) => ({ ca, ...issue() })))
  )
  const tls: Tls = { name: "prod.sworm", ...certificates }
  const caller = await connectSworm(String(await callees.start("sworm", ["--tls", JSON.stringify(tls)])), tls)
  const calls = options.quick ? 10_000 : 100_000
  await measure({
    id: "call.remote.100.tls",
    unit: "ops/s",
    params: { calls, callers: CALLERS },
    round: () => caller.concurrently(CALLERS, calls),
    yardsticks: [{ name: "the same without TLS", round: () => plain.concurrently(CALLERS, calls) }]
  }, options)
  await caller.end()
}

export const remoteFigures: Figures = async (wanted, options) => {
  if (!["call.remote", "call.remote.100", "call.remote.100.tls"].some(wanted)) return
  const callees = new Callees()
  try {
    const caller = await connectSworm(String(await callees.start("sworm")))
    const echo = await connectEcho(Number(await callees.start("echo")))
    const peers = await connectPeers(callees)
    await eachWanted(wanted, {
      "call.remote": () => inSequence(caller, echo, peers, options),
      "call.remote.100": () => concurrent(caller, echo, peers, options),
      "call.remote.100.tls": () => overTls(callees, caller, options)
    })
    for (const { end } of [caller, echo, ...peers.map(([, peer]) => peer)]) await end()
  } finally {
    callees.end()
  }
}
