/** Discovery by DNS: A, AAAA and SRV records, and the system's resolver. */
import { Effect, Exit, Latch } from "effect"
import { promises } from "node:dns"
import { lookup } from "node:dns/promises"
import * as Known from "../../src/util/options/knownOptions.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { DEFAULT_PORT, formatAddress } from "../websocket/address.ts"
import { portRules } from "./port.ts"
import { absentSource, isAbsentSource, type Source, SourceError } from "./Source.ts"

/** The options of `Discover.dns`. */
export interface DnsOptions {
  /** The port of the nodes. Default 4100. */
  readonly port?: number | undefined
  /** The DNS servers, each as `address` or `address:port`. They are asked in turn. Default: the system's servers. */
  readonly servers?: ReadonlyArray<string> | undefined
}

/**
 * The timeout of the first attempt of a DNS query, which Bun needs to be a whole number of seconds. The second attempt
 * gets twice as long.
 */
const TIMEOUT_MS = 1000
const MAX_ATTEMPTS = 2
/** Deno reports SERVFAIL and REFUSED as `ENODATA`, so there that code doesn't show that the records are absent. */
const hidesServerFailures = "Deno" in globalThis

/** Runs a query on a separate resolver, so that the query has its own server and limits and can be cancelled. */
const queryOnce = <A>(
  name: string,
  servers: ReadonlyArray<string> | undefined,
  limits: { readonly timeout: number; readonly tries: number },
  run: (resolver: promises.Resolver) => Promise<A>
): Effect.Effect<A, SourceError> =>
  Effect.suspend(() => {
    const resolver = new promises.Resolver(limits)
    if (servers !== undefined) resolver.setServers(servers)
    return Effect.onInterrupt(
      Effect.tryPromise({
        try: () => run(resolver),
        catch: (error) => toSourceError(name, error)
      }),
      () => Effect.sync(() => resolver.cancel())
    )
  })

/**
 * Asks the servers in turn, until one has the records or says that there are none. The runtimes can't be left to do
 * that: Deno never asks a second server, and others give up after SERVFAIL.
 */
const query = <A>(
  name: string,
  { servers }: Pick<DnsOptions, "servers">,
  run: (resolver: promises.Resolver) => Promise<A>
): Effect.Effect<A, SourceError> =>
  Effect.suspend(() => {
    const all = servers ?? new promises.Resolver().getServers()
    if (all.length <= 1) return queryOnce(name, servers, { timeout: TIMEOUT_MS, tries: MAX_ATTEMPTS }, run)
    const ask = (server: string, timeout: number): Effect.Effect<A, SourceError> =>
      Effect.timeoutOrElse(queryOnce(name, [server], { timeout, tries: 1 }, run), {
        duration: timeout,
        orElse: () => Effect.fail(toSourceError(name, { code: "ETIMEOUT" }))
      })
    const askEach = (timeout: number): Effect.Effect<A, SourceError> =>
      all.map((server) => ask(server, timeout)).reduce((earlier, next) =>
        Effect.catchIf(earlier, (error) => !isAbsentSource(error), () => next)
      )
    return Effect.catchIf(askEach(TIMEOUT_MS), (error) => !isAbsentSource(error), () => askEach(2 * TIMEOUT_MS))
  })

const noRecordCodes = hidesServerFailures ? ["ENOTFOUND"] : ["ENODATA", "ENOTFOUND"]

/**
 * How long to wait for the second address family once the first family has addresses. Some servers fail or never
 * respond to IPv6 queries (RFC 4074).
 */
const OTHER_FAMILY_WAIT_MS = 500

/**
 * Resolves a host to its IPv4 and IPv6 addresses. The lookup fails only if it finds no address and a query has failed.
 */
const addressesOf = (name: string, host: string, options: Pick<DnsOptions, "servers">) =>
  Effect.gen(function* () {
    const firstAddressLatch = Latch.makeUnsafe(false)
    const giveUpOnOtherFamily = Effect.as(
      Effect.andThen(firstAddressLatch.await, Effect.sleep(OTHER_FAMILY_WAIT_MS)),
      [] as ReadonlyArray<string>
    )
    const queryFamily = (run: (resolver: promises.Resolver) => Promise<ReadonlyArray<string>>) =>
      query(name, options, run).pipe(
        Effect.catchIf(isAbsentSource, () => Effect.succeed([])),
        Effect.tap((addresses) => addresses.length > 0 ? firstAddressLatch.open : Effect.void),
        Effect.raceFirst(giveUpOnOtherFamily),
        Effect.exit
      )
    const results = yield* Effect.all([
      queryFamily((resolver) => resolver.resolve4(host)),
      queryFamily((resolver) => resolver.resolve6(host))
    ], { concurrency: 2 })
    const addresses = results.flatMap((exit) => Exit.isSuccess(exit) ? exit.value : [])
    if (addresses.length === 0) { for (const exit of results) yield* exit }
    return addresses
  })

/**
 * Finds peers in the A and AAAA records of a DNS name, such as that of a headless Kubernetes service. Pass a fully
 * qualified name, because search domains are not applied. An empty response counts as a failure, because it may come
 * from a faulty server.
 *
 * A new node appears once the cached DNS response expires, which often takes 5 to 30 seconds.
 *
 * @example
 * ```ts fragment
 * const peers = Discover.dns("counters.example", { port: 4100 })
 * ```
 */
export const dns = (host: string, options: DnsOptions = {}): Source => {
  checkedOptions("Discover.dns", Known.dns, options, portRules)
  const name = `DNS of "${host}"`
  const port = options.port ?? DEFAULT_PORT
  return {
    name,
    look: Effect.flatMap(
      addressesOf(name, host, options),
      (addresses) =>
        addresses.length === 0
          ? Effect.fail(absentSource(name, "it has no addresses"))
          : Effect.succeed(addresses.map((address) => formatAddress({ host: address, port })))
    )
  }
}

/** The timeout for resolving the target of an SRV record. */
const TARGET_TIMEOUT_MS = 2000

/**
 * Finds peers and their ports in SRV records, such as `_sworm._tcp.nodes.example`. The same DNS servers resolve the
 * records' targets.
 *
 * @example
 * ```ts fragment
 * const peers = Discover.dnsSrv("_sworm._tcp.counters.example")
 * ```
 */
export const dnsSrv = (service: string, options: Pick<DnsOptions, "servers"> = {}): Source => {
  checkedOptions("Discover.dnsSrv", Known.dns, options)
  const name = `SRV records of "${service}"`
  const queryRecords = query(name, options, (resolver) => resolver.resolveSrv(service))
  const resolve = (target: string) =>
    addressesOf(name, target, options).pipe(
      Effect.timeoutOrElse({ duration: TARGET_TIMEOUT_MS, orElse: () => Effect.succeed([]) }),
      Effect.orElseSucceed(() => []),
      // An unresolved target is returned as a name, because the system may still resolve it through its hosts file.
      Effect.map((addresses) => addresses.length > 0 ? addresses : [target])
    )
  return {
    name,
    look: Effect.gen(function* () {
      // An empty target means that the service is not available (RFC 2782).
      const records = (yield* queryRecords).filter(({ name }) => name !== "" && name !== ".")
      const addressLists = yield* Effect.forEach(
        records,
        ({ name, port }) => Effect.map(resolve(name), (hosts) => hosts.map((host) => formatAddress({ host, port }))),
        { concurrency: 16 }
      )
      return addressLists.flat()
    })
  }
}

/**
 * Finds peers with the system's resolver, which also uses the hosts file and search domains.
 *
 * @example
 * ```ts fragment
 * const peers = Discover.host("counters", { port: 4100 })
 * ```
 */
export const host = (name: string, options: Pick<DnsOptions, "port"> = {}): Source => {
  checkedOptions("Discover.host", Known.dns, options, portRules)
  const source = `The system's look-up of "${name}"`
  const port = options.port ?? DEFAULT_PORT
  return {
    name: source,
    look: Effect.tryPromise({
      try: async () => (await lookup(name, { all: true })).map(({ address }) => formatAddress({ host: address, port })),
      catch: (error) => toSourceError(source, error)
    })
  }
}

const reasonByCode: Readonly<Record<string, string>> = {
  ENODATA: hidesServerFailures ? "there are no such records, or the server failed" : "there are no such records",
  ENOTFOUND: "there is no such name, or no server knows it",
  ESERVFAIL: "the server failed",
  EREFUSED: "the server refuses to answer",
  ECONNREFUSED: "no server answers at its address",
  ETIMEOUT: "no server answers in time",
  EBADNAME: "this is no name"
}

const toSourceError = (source: string, error: unknown): SourceError => {
  const { code = "", message } = error as NodeJS.ErrnoException
  const detail = reasonByCode[code] ?? message
  return noRecordCodes.includes(code) ? absentSource(source, detail) : new SourceError({ source, detail })
}
