/** Discovery through the Kubernetes API, which selects pods by their labels or by a service. */
import { Clock, Effect, Exit, Latch, Option, Schema, Stream } from "effect"
import { join } from "node:path"
import process from "node:process"
import * as Known from "../../src/util/options/knownOptions.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { monotonicMs } from "../../src/util/time/clocks.ts"
import { readText } from "../internal/files/text.ts"
import { DEFAULT_PORT, formatAddress } from "../websocket/address.ts"
import { makeGet } from "./httpGet.ts"
import { hostsOf, Resource, ResourceEvent, ResourceList } from "./kubernetesResponses.ts"
import { portRules } from "./port.ts"
import { absentSource, type Source, SourceError } from "./Source.ts"

/**
 * Selects pods by labels or by a service. The pod's service account needs the `list` and `watch` permissions for the
 * corresponding resource.
 */
export type KubernetesOptions =
  & {
    /** The namespace of the pods. Default: this pod's namespace. */
    readonly namespace?: string | undefined
    /** The port of the nodes. Default 4100. */
    readonly port?: number | undefined
    /** The URL of the API server. Default: the API server of the cluster in which this program runs. */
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

const DEFAULT_CREDENTIALS_PATH = "/var/run/secrets/kubernetes.io/serviceaccount"
/** The duration of one watch request. When a watch ends, a new watch continues from its last event. */
const WATCH_SECONDS = 60
/** A watch request that has not ended after this time is assumed to be on a dead connection. */
const WATCH_TIMEOUT_MS = (WATCH_SECONDS + 5) * 1000
/**
 * How long the cached hosts stay valid after a watch has ended normally, which bridges the gap until the next watch
 * starts.
 */
const WATCH_GAP_MS = 5000

const HTTP_GONE = 410

/**
 * Finds peers through the Kubernetes API. The source lists the pods once, and then watches for changes. Listing them on
 * every lookup would cause N² requests when N nodes start, because each new node triggers a lookup on all others. The
 * token and certificate are reread for each request, because Kubernetes rotates them.
 *
 * @example
 * ```ts fragment
 * const peers = Discover.kubernetes({ labelSelector: "app=counters" })
 * ```
 */
export const kubernetes = (options: KubernetesOptions): Source => {
  checkedOptions("Discover.kubernetes", Known.kubernetes, options, portRules)
  const { credentials = DEFAULT_CREDENTIALS_PATH } = options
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
  const sourceError = (detail: string) => new SourceError({ source: name, detail })
  const get = makeGet()
  /** This latch is open while `resourceVersion` is valid, so that a watch request can continue from that version. */
  const resourceVersionLatch = Latch.makeUnsafe(false)
  let resourceVersion = ""
  /** The hosts of each pod or EndpointSlice, by its name. */
  const hostsByResource = new Map<string, ReadonlyArray<string>>()
  /** The time until which a watch keeps `hostsByResource` current. A later lookup must list the resources again. */
  let watchedUntilMs = -Infinity
  const setHosts = (item: typeof Resource.Type): void =>
    void hostsByResource.set(item.metadata?.name ?? "", hostsOf(item))

  const readCredential = (file: string) =>
    Effect.tryPromise({
      try: async () => (await readText(join(credentials, file))).trim(),
      catch: (error) => {
        const { code } = error as NodeJS.ErrnoException
        const detail = `there is no "${join(credentials, file)}" to read (${code}): ` +
          "run in a pod whose service account is mounted, or say where its files are: credentials"
        return code === "ENOENT" ? absentSource(name, detail) : sourceError(detail)
      }
    })

  const serverUrl = Effect.suspend(() => {
    const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = "443" } = process.env
    if (options.url !== undefined) return Effect.succeed(options.url)
    return host === undefined
      ? Effect.fail(
        absentSource(name, "KUBERNETES_SERVICE_HOST is not set: run in a pod, or say where the API server is: url")
      )
      : Effect.succeed(`https://${formatAddress({ host, port: Number(port) })}`)
  })

  const request = Effect.fnUntraced(function* (parameters: Readonly<Record<string, string>>) {
    const [baseUrl, ca, token] = yield* Effect.all([serverUrl, readCredential("ca.crt"), readCredential("token")])
    const namespace = options.namespace ?? (yield* readCredential("namespace"))
    // The request contains the token, so it must be encrypted.
    if (!URL.canParse(baseUrl) || !baseUrl.startsWith("https://")) {
      return yield* sourceError(`"${baseUrl}" is no address of an API server: write url: "https://…"`)
    }
    const url = new URL(`${baseUrl.replace(/\/+$/, "")}${path}/namespaces/${encodeURIComponent(namespace)}/${resource}`)
    url.search = String(new URLSearchParams({ labelSelector: labels, ...parameters }))
    const headers = { accept: "application/json", authorization: `Bearer ${token}` }
    const response = yield* get({ source: name, url, headers, ca })
    if (response.status === 200 || response.status === HTTP_GONE) return response
    const error = Schema.decodeUnknownOption(Schema.fromJsonString(Resource))(yield* response.text)
    const detail = `${url.host} answers ${response.status}: ${
      Option.getOrUndefined(error)?.message ?? "no reason given"
    }`
    if (response.status !== 403) return yield* sourceError(detail)
    return yield* sourceError(
      `${detail}. Give the pod's service account a Role in namespace "${namespace}" with ` +
        `apiGroups: ["${apiGroup}"], resources: ["${resource}"], verbs: ["list", "watch"], by a RoleBinding`
    )
  })

  const decode = <S extends Schema.ConstraintDecoder<unknown>>(schema: S) => (text: string) =>
    Effect.mapError(
      Schema.decodeUnknownEffect(Schema.fromJsonString(schema))(text),
      (error) => sourceError(`this is not a response of Kubernetes: ${error.message.slice(0, 200)}`)
    )

  const listResources = Effect.scoped(Effect.gen(function* () {
    const { items, metadata } = yield* decode(ResourceList)(yield* (yield* request({})).text)
    hostsByResource.clear()
    items?.forEach(setHosts)
    resourceVersion = metadata.resourceVersion
    resourceVersionLatch.openUnsafe()
  }))

  const lookUpAddresses = Effect.gen(function* () {
    const now = monotonicMs(yield* Clock.Clock)
    if (now() >= watchedUntilMs) yield* listResources
    const port = options.port ?? DEFAULT_PORT
    return [...new Set([...hostsByResource.values()].flat())].map((host) => formatAddress({ host, port }))
  })

  /**
   * Applies an event of the Kubernetes watch to the cached hosts. Returns `true` if the node should look up its peers
   * again, because the event adds a host or because the resources must be listed anew.
   */
  const applyEvent = ({ object, type }: typeof ResourceEvent.Type): Effect.Effect<boolean, SourceError> => {
    if (type === "ERROR") {
      return object.code === HTTP_GONE
        ? onVersionExpired
        : Effect.fail(sourceError(`the watch ended: ${object.message ?? "no reason given"}`))
    }
    resourceVersion = object.metadata?.resourceVersion ?? resourceVersion
    if (type === "BOOKMARK") return Effect.succeed(false)
    const previousHosts = new Set([...hostsByResource.values()].flat())
    if (type === "DELETED") hostsByResource.delete(object.metadata?.name ?? "")
    else setHosts(object)
    return Effect.succeed(type !== "DELETED" && hostsOf(object).some((host) => !previousHosts.has(host)))
  }

  const markUnwatched = Effect.sync(() => void (watchedUntilMs = -Infinity))

  /** Handles an expired resource version by making the next lookup send a list request. */
  const onVersionExpired = Effect.andThen(
    markUnwatched,
    Effect.sync(() => {
      resourceVersionLatch.closeUnsafe()
      return true
    })
  )

  const watch = Stream.unwrap(Effect.gen(function* () {
    yield* resourceVersionLatch.await
    const response = yield* request({
      watch: "1",
      allowWatchBookmarks: "true",
      timeoutSeconds: String(WATCH_SECONDS),
      resourceVersion
    })
    if (response.status === HTTP_GONE) return Stream.fromEffect(onVersionExpired)
    watchedUntilMs = Infinity
    return response.lines.pipe(
      Stream.mapEffect(decode(ResourceEvent)),
      Stream.takeUntil(({ type }) => type === "ERROR"),
      Stream.mapEffect(applyEvent)
    )
  }))

  return {
    name,
    look: lookUpAddresses,
    // After a watch ends or breaks, the next watch continues from its last event.
    news: watch.pipe(
      Stream.interruptWhen(Effect.andThen(Effect.sleep(WATCH_TIMEOUT_MS), markUnwatched)),
      Stream.onExit((exit) =>
        Effect.clockWith((clock) =>
          Effect.sync(() => {
            const hasEndedNormally = Exit.isSuccess(exit) && watchedUntilMs === Infinity
            watchedUntilMs = hasEndedNormally ? monotonicMs(clock)() + WATCH_GAP_MS : -Infinity
          })
        )
      ),
      Stream.filter((isLookupDue) => isLookupDue)
    )
  }
}
