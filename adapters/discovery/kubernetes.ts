/** Discovery by the Kubernetes API: pods with certain labels, or behind a service. */
import { Clock, Effect, Exit, Latch, Option, Schema, Stream } from "effect"
import { readFile } from "node:fs/promises"
import { join } from "node:path"
import process from "node:process"
import { steadyMs } from "../../src/util/clocks.ts"
import { DEFAULT_PORT, formatAddress } from "../websocket/address.ts"
import { makeGet } from "./httpGet.ts"
import { hostsOf, Resource, ResourceEvent, ResourceList } from "./kubernetesResponses.ts"
import { checkedPort } from "./port.ts"
import { type Source, SourceError } from "./Source.ts"
import * as Known from "../../src/util/knownOptions.ts"
import { reportOptions } from "../../src/util/mistakes.ts"

/**
 * Selects pods by labels or by a service. The pod's service account needs the `list` and `watch` permissions for the
 * corresponding resource.
 */
export type KubernetesOptions =
  & {
    /** The pods' namespace. Default: that of this pod. */
    readonly namespace?: string | undefined
    /** The port of the nodes. Default 4100. */
    readonly port?: number | undefined
    /** URL of the API server. Default: that of the cluster in which this program runs. */
    readonly url?: string | undefined
    /** The directory with `token`, `ca.crt` and `namespace`. Default: where Kubernetes mounts them. */
    readonly credentials?: string | undefined
  }
  & ({
    /**
     * Selects pods by labels, such as `app=shop` or `app=shop,tier in (web, jobs)`. Requires access to the `pods`
     * resource.
     */
    readonly labelSelector: string
  } | {
    /**
     * Selects the pods behind this service, whether or not they are ready. Requires access to `endpointslices`, but not
     * to `pods`.
     */
    readonly service: string
  })

const CREDENTIALS = "/var/run/secrets/kubernetes.io/serviceaccount"
/** Duration of a watch; then a new one continues. */
const WATCH_SECONDS = 60
/** A watch that has not ended by then is on a dead connection. */
const SILENT_MS = (WATCH_SECONDS + 5) * 1000
/** How long the result of a watch stays valid after its regular end, until the next one continues it. */
const BETWEEN_MS = 5000

const GONE = 410

/**
 * Finds peers through the Kubernetes API. The source lists the pods once, and then watches for changes. Listing them on
 * every lookup would cause N² requests when N nodes start, because each new node triggers a lookup on all others. The
 * token and certificate are reread for each request, because Kubernetes rotates them.
 */
export const kubernetes = (options: KubernetesOptions): Source => {
  reportOptions("Discover.kubernetes", Known.kubernetes, options)
  const { credentials = CREDENTIALS } = options
  const { apiGroup, labels, name, path, resource } = "service" in options
    ? {
      name: `Kubernetes' service "${options.service}"`,
      path: "/apis/discovery.k8s.io/v1",
      apiGroup: "discovery.k8s.io",
      resource: "endpointslices",
      labels: `kubernetes.io/service-name=${options.service}`
    }
    : {
      name: `Kubernetes' pods with "${options.labelSelector}"`,
      path: "/api/v1",
      apiGroup: "",
      resource: "pods",
      labels: options.labelSelector
    }
  const fail = (detail: string) => new SourceError({ source: name, detail })
  const checked = checkedPort(name, options.port)
  const get = makeGet()
  /** Open while there is a resource version from which a watch can continue. */
  const listed = Latch.makeUnsafe(false)
  let version = ""
  /** Hosts by the name of their pod or EndpointSlice, and until when a watch keeps them up to date. */
  const hosts = new Map<string, ReadonlyArray<string>>()
  let watchedUntilMs = -Infinity
  const setHosts = (thing: typeof Resource.Type): void => void hosts.set(thing.metadata?.name ?? "", hostsOf(thing))

  const mounted = (file: string) =>
    Effect.tryPromise({
      try: async () => (await readFile(join(credentials, file), "utf8")).trim(),
      catch: (error) =>
        fail(
          `there is no "${join(credentials, file)}" to read (${(error as NodeJS.ErrnoException).code}): ` +
            "run in a pod whose service account is mounted, or say where its files are: credentials"
        )
    })

  const server = Effect.suspend(() => {
    const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = "443" } = process.env
    if (options.url !== undefined) return Effect.succeed(options.url)
    return host === undefined
      ? Effect.fail(fail("KUBERNETES_SERVICE_HOST is not set: run in a pod, or say where the API server is: url"))
      : Effect.succeed(`https://${formatAddress({ host, port: Number(port) })}`)
  })

  const request = Effect.fnUntraced(function* (parameters: Readonly<Record<string, string>>) {
    const [base, ca, token] = yield* Effect.all([server, mounted("ca.crt"), mounted("token")])
    const namespace = options.namespace ?? (yield* mounted("namespace"))
    // the request contains the token, so it must be encrypted
    if (!URL.canParse(base) || !base.startsWith("https://")) {
      return yield* fail(`"${base}" is no address of an API server: write url: "https://…"`)
    }
    const url = new URL(`${base.replace(/\/+$/, "")}${path}/namespaces/${encodeURIComponent(namespace)}/${resource}`)
    url.search = String(new URLSearchParams({ labelSelector: labels, ...parameters }))
    const headers = { accept: "application/json", authorization: `Bearer ${token}` }
    const response = yield* get({ source: name, url, headers, ca })
    if (response.status === 200 || response.status === GONE) return response
    const error = Schema.decodeUnknownOption(Schema.fromJsonString(Resource))(yield* response.text)
    const why = `${url.host} answers ${response.status}: ${Option.getOrUndefined(error)?.message ?? "no reason given"}`
    if (response.status !== 403) return yield* fail(why)
    return yield* fail(
      `${why}. Give the pod's service account a Role in namespace "${namespace}" with ` +
        `apiGroups: ["${apiGroup}"], resources: ["${resource}"], verbs: ["list", "watch"], by a RoleBinding`
    )
  })

  const decode = <S extends Schema.ConstraintDecoder<unknown>>(schema: S) => (text: string) =>
    Effect.mapError(
      Schema.decodeUnknownEffect(Schema.fromJsonString(schema))(text),
      (error) => fail(`this is not a response of Kubernetes: ${error.message.slice(0, 200)}`)
    )

  const list = Effect.scoped(Effect.gen(function* () {
    const { items, metadata } = yield* decode(ResourceList)(yield* (yield* request({})).text)
    hosts.clear()
    items?.forEach(setHosts)
    version = metadata.resourceVersion
    listed.openUnsafe()
  }))

  const look = Effect.gen(function* () {
    const now = steadyMs(yield* Clock.Clock)
    if (now() >= watchedUntilMs) yield* list
    const port = (yield* checked) ?? DEFAULT_PORT
    return [...new Set([...hosts.values()].flat())].map((host) => formatAddress({ host, port }))
  })

  /** Applies an event; returns whether it adds a host, or whether a new list is needed. */
  const applyEvent = ({ object, type }: typeof ResourceEvent.Type): Effect.Effect<boolean, SourceError> => {
    if (type === "ERROR") {
      return object.code === GONE ? gone : Effect.fail(fail(`the watch ended: ${object.message ?? "no reason given"}`))
    }
    version = object.metadata?.resourceVersion ?? version
    if (type === "BOOKMARK") return Effect.succeed(false)
    const before = new Set([...hosts.values()].flat())
    if (type === "DELETED") hosts.delete(object.metadata?.name ?? "")
    else setHosts(object)
    return Effect.succeed(type !== "DELETED" && hostsOf(object).some((host) => !before.has(host)))
  }

  const unwatched = Effect.sync(() => void (watchedUntilMs = -Infinity))

  /** Handles an expired resource version: the next look-up sends a list request. */
  const gone = Effect.andThen(
    unwatched,
    Effect.sync(() => {
      listed.closeUnsafe()
      return true
    })
  )

  const watch = Stream.unwrap(Effect.gen(function* () {
    yield* listed.await
    const response = yield* request({
      watch: "1",
      allowWatchBookmarks: "true",
      timeoutSeconds: String(WATCH_SECONDS),
      resourceVersion: version
    })
    if (response.status === GONE) return Stream.fromEffect(gone)
    watchedUntilMs = Infinity
    return response.lines.pipe(
      Stream.mapEffect(decode(ResourceEvent)),
      Stream.takeUntil(({ type }) => type === "ERROR"),
      Stream.mapEffect(applyEvent)
    )
  }))

  return {
    name,
    look,
    // after the watch ends or breaks, the next one continues from its last event
    news: watch.pipe(
      Stream.interruptWhen(Effect.andThen(Effect.sleep(SILENT_MS), unwatched)),
      Stream.onExit((exit) =>
        Effect.clockWith((clock) =>
          Effect.sync(() => {
            const isOn = Exit.isSuccess(exit) && watchedUntilMs === Infinity
            watchedUntilMs = isOn ? steadyMs(clock)() + BETWEEN_MS : -Infinity
          })
        )
      ),
      Stream.filter((isNews) => isNews)
    )
  }
}
