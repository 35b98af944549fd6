/** A `fetch` whose certificates come from files, which are reread so that a renewal needs no restart. */
import { Effect, Exit, Scope } from "effect"
import { createPrivateKey, X509Certificate } from "node:crypto"
import { readFile } from "node:fs/promises"
import { textOf } from "../../src/protocol/wire/failureText.ts"
import { info, warn } from "../../src/util/log.ts"
import { type Fetch, makeFetch, type TlsOptions } from "../internal/httpClient/fetch.ts"

/** The paths of the files with the certificates for etcd, in PEM format. */
export interface EtcdTlsFiles {
  /** The file with the CA certificates that sign etcd's certificate. Default: `tls.ca`. */
  readonly ca?: string | undefined
  /** The file with the client certificate. Default: `tls.cert`. */
  readonly cert?: string | undefined
  /** The file with the private key of the client certificate. Default: `tls.key`. */
  readonly key?: string | undefined
}

const RELOAD_INTERVAL = "5 seconds"
const READ_TIMEOUT = "30 seconds"

/** Reads the files, and fails with the reason if they can't be used, as in the middle of a renewal. */
const read = (files: EtcdTlsFiles, fixed: TlsOptions): Effect.Effect<TlsOptions, string> =>
  Effect.tryPromise({
    try: async () => {
      const textAt = (part: keyof EtcdTlsFiles) =>
        files[part] === undefined ? fixed[part] : readFile(files[part], "utf8")
      const [ca, cert, key] = await Promise.all([textAt("ca"), textAt("cert"), textAt("key")])
      if (ca?.includes("-----END CERTIFICATE-----") === false) throw new Error(`"ca" holds no certificate`)
      if ((cert === undefined) !== (key === undefined)) throw new Error(`"cert" and "key" must be given together`)
      if (cert !== undefined && !new X509Certificate(cert).checkPrivateKey(createPrivateKey(key!))) {
        throw new Error(`"key" is not the key of "cert": give both from the same renewal`)
      }
      return { ca, cert, key }
    },
    catch: textOf
  }).pipe(
    Effect.timeoutOrElse({ duration: READ_TIMEOUT, orElse: () => Effect.fail("the files can't be read in time") })
  )

/** Fails with the reason if the files can't be used at first. Later, the last usable certificates stay in use. */
export const makeFetchWithFiles = Effect.fnUntraced(
  function* (files: EtcdTlsFiles, fixed: TlsOptions = {}): Effect.fn.Return<Fetch, string, Scope.Scope> {
    const parent = yield* Effect.scope
    const open = Effect.fnUntraced(function* (tls: TlsOptions) {
      const scope = yield* Scope.fork(parent)
      return { tls, scope, fetch: yield* Scope.provide(makeFetch(tls), scope) }
    })
    let current = yield* open(yield* read(files, fixed))
    /** The connections of the previous certificates stay open until the next renewal, so that no request is cut off. */
    let previous: typeof current | undefined
    let loggedProblem: string | undefined
    const reload = Effect.gen(function* () {
      const tls = yield* read(files, fixed)
      loggedProblem = undefined
      if (tls.ca === current.tls.ca && tls.cert === current.tls.cert && tls.key === current.tls.key) return
      if (previous !== undefined) yield* Scope.close(previous.scope, Exit.void)
      previous = current
      current = yield* open(tls)
      yield* info("The certificates for etcd were renewed")
    }).pipe(Effect.catch((problem) => {
      if (problem === loggedProblem) return Effect.void
      loggedProblem = problem
      return warn(`The new certificates for etcd are not used, and the previous ones stay: ${problem}`)
    }))
    yield* Effect.forkScoped(Effect.forever(Effect.delay(reload, RELOAD_INTERVAL)))
    return (...args) => current.fetch(...args)
  }
)
