/** Checks the options that decide who can connect to a node. The checks have no side effects. */
import { Effect } from "effect"
import { InvalidInput, TransportError } from "../../src/SwormError.ts"
import { flagOf, variable } from "../../src/util/environment.ts"
import { type Address, DEFAULT_PORT, isLoopback, parseAddress } from "./address.ts"
import { type Secret, secretsOf } from "./secrets.ts"
import type { Tls } from "./tls.ts"
import { resolveVisitorKinds, type VisitorOptions } from "./visitors.ts"

/** The part of `WebSocketOptions` that is checked here. */
interface AccessOptions {
  readonly listen?: string | false | undefined
  readonly secret?: Secret | ReadonlyArray<Secret> | undefined
  readonly tls?: Tls | Effect.Effect<Tls, unknown> | false | undefined
  readonly visitor?: boolean | undefined
  readonly visitors?: Readonly<Record<string, VisitorOptions>> | undefined
}

interface Access {
  readonly secrets: ReadonlyArray<string>
  readonly visitorKinds: Exclude<ReturnType<typeof resolveVisitorKinds>, InvalidInput>
  readonly isVisitor: boolean
  readonly listenAddress: Address | undefined
}

type AccessCheck = (options: AccessOptions) => Effect.Effect<Access, TransportError | InvalidInput>

export const checkAccess: AccessCheck = Effect.fnUntraced(function* (options) {
  const secrets = secretsOf(options.secret)
  if (secrets instanceof InvalidInput) return yield* secrets
  const visitorKinds = resolveVisitorKinds(options.visitors ?? {}, secrets)
  if (visitorKinds instanceof InvalidInput) return yield* visitorKinds
  const isVisitor = options.visitor === true
  if (isVisitor && typeof options.listen === "string") return yield* visitorListenError(options.listen)
  const listenAddress = isVisitor || options.listen === false ? undefined : yield* checkListenAddress(
    options.listen ?? variable("SWORM_LISTEN") ?? `127.0.0.1:${DEFAULT_PORT}`,
    secrets,
    options.tls
  )
  return { secrets, visitorKinds, isVisitor, listenAddress }
})

const visitorListenError = (address: string): TransportError =>
  new TransportError({
    reason: "Configuration",
    address,
    detail: "a visitor doesn't listen, since no member dials it: leave listen out"
  })

/** Parses the address to listen on. If other machines can reach it, the node needs a secret and a decision about TLS. */
const checkListenAddress = Effect.fnUntraced(function* (
  text: string,
  secrets: ReadonlyArray<string>,
  tls: AccessOptions["tls"]
): Effect.fn.Return<Address, TransportError | InvalidInput> {
  const address = parseAddress(text)
  if (address instanceof TransportError) return yield* address
  if (isLoopback(address.host)) return address
  if (secrets.includes("")) {
    const detail = "a node that other machines can reach needs a secret, the same on all nodes: set the option secret"
    return yield* new TransportError({ reason: "Configuration", address: text, detail })
  }
  if (tls || (tls ?? flagOf(variable("SWORM_TLS")?.trim() ?? "")) === false) return address
  return yield* new InvalidInput({
    what: "option tls",
    detail: `other machines can reach this node at ${text}, and without TLS they could read and change its traffic. ` +
      "Set the option tls, or with Setup.config the variables SWORM_TLS_CERT, SWORM_TLS_KEY, SWORM_TLS_CA and " +
      "SWORM_TLS_NAME. If you trust the network, set tls: false or SWORM_TLS=false"
  })
})
