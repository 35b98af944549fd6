/** A `fetch` whose certificates come from files, which are reread so that a renewal needs no restart. */
import { Effect, Exit, Scope } from "effect"
import { loadPems, reloadCertificates } from "../internal/files/certificates.ts"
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

/** Fails with the reason if the files can't be used at first. Later, the last usable certificates stay in use. */
export const makeFetchWithFiles = Effect.fnUntraced(
  function* (files: EtcdTlsFiles, fixed: TlsOptions = {}): Effect.fn.Return<Fetch, string, Scope.Scope> {
    const parent = yield* Effect.scope
    const open = Effect.fnUntraced(function* (tls: TlsOptions) {
      const scope = yield* Scope.fork(parent)
      return { scope, fetch: yield* Scope.provide(makeFetch(tls), scope) }
    })
    const load = loadPems(files, fixed)
    const initial = yield* load
    let current = yield* open(initial)
    /** The connections of the previous certificates stay open until the next renewal, so that no request is cut off. */
    let previous: typeof current | undefined
    const onRenewal = Effect.fnUntraced(function* (renewed: TlsOptions) {
      if (previous !== undefined) yield* Scope.close(previous.scope, Exit.void)
      previous = current
      current = yield* open(renewed)
    })
    yield* reloadCertificates({ peer: "etcd", initial, load, onRenewal })
    return (...args) => current.fetch(...args)
  }
)
