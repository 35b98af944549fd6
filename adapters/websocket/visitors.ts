/** Admits visitors, which are nodes that have their own secrets and permissions and are not members of the cluster. */
import type { Right, Visitor } from "../../src/protocol/rules/visitors.ts"
import { TransportError } from "../../src/SwormError.ts"
import type { Peer } from "../../src/Transport.ts"
import { type Hello, isProof } from "./handshake.ts"
import { type Secret, secretsOf } from "./secrets.ts"

export type { Right } from "../../src/protocol/rules/visitors.ts"

/** The secret and permissions of one kind of visitor. */
export interface VisitorOptions {
  /** The secret that these visitors share with all members. To rotate it, pass `[new, old]`. */
  readonly secret: Secret | ReadonlyArray<Secret>
  /**
   * What these visitors can do: `"find"` allows lookups, and `"call"` also allows calls.
   *
   * Pass one permission for all sworms, or an object with one permission per sworm, which denies access to unlisted
   * sworms. Default `"call"`.
   */
  readonly may?: Right | Readonly<Record<string, Right>> | undefined
}

/** The secrets of this node, and of the visitors that it admits. */
export interface Credentials {
  readonly secrets: ReadonlyArray<string>
  readonly visitorKinds: ReadonlyArray<VisitorKind>
  /** Whether this node is a visitor. */
  readonly isVisitor: boolean
}

/** A kind of visitor, with its resolved secrets. */
export interface VisitorKind {
  readonly visitor: Visitor
  readonly secrets: ReadonlyArray<string>
}

/**
 * The number of secrets is limited because the HMAC proof of each secret takes 47 of the 4,096 bytes that a handshake
 * message may have.
 */
const MAX_SECRETS = 32

/** A visitor that uses the cluster's own secret. */
const trustedVisitor: Visitor = { name: "", may: "call" }

/** Returns all kinds of visitors that this node admits, including visitors that use the members' secret. */
export const resolveVisitorKinds = (
  optionsByName: Readonly<Record<string, VisitorOptions>>,
  memberSecrets: ReadonlyArray<string>
): ReadonlyArray<VisitorKind> | TransportError => {
  const visitorKinds: Array<VisitorKind> = [{ visitor: trustedVisitor, secrets: memberSecrets }]
  const usedSecrets = new Set(memberSecrets)
  let secretCount = 0
  const configError = (name: string, detail: string): TransportError =>
    new TransportError({ reason: "Configuration", address: "", detail: `visitors: "${name}" ${detail}` })
  for (const [name, { may = "call", secret }] of Object.entries(optionsByName)) {
    const secrets = secretsOf(secret)
    if (secrets instanceof TransportError) return secrets
    secretCount += Array.isArray(secret) ? secret.length : 1
    if (!/^[\w-]{1,32}$/.test(name)) return configError(name, "is not a valid name: use letters, digits, _ and -")
    for (const visitorSecret of secrets) {
      if (visitorSecret === "") return configError(name, "have no secret, so anybody could connect: give them one")
      if (usedSecrets.has(visitorSecret)) {
        return configError(name, "share their secret with others: give them one of their own")
      }
      usedSecrets.add(visitorSecret)
    }
    visitorKinds.push({ visitor: { name, may }, secrets })
  }
  return secretCount <= MAX_SECRETS ? visitorKinds : new TransportError({
    reason: "Configuration",
    address: "",
    detail: `visitors: they can have ${MAX_SECRETS} secrets in all, not ${secretCount}`
  })
}

/** Returns the kind of visitor whose secret has produced this HMAC proof in the handshake. */
export const visitorForProof = (
  proof: string,
  visitorKinds: ReadonlyArray<VisitorKind>,
  remoteHello: Hello,
  localHello: Hello
): Visitor | undefined =>
  visitorKinds.find(({ secrets }) =>
    secrets.some((secret) => isProof(proof, secret, "dialler", remoteHello, localHello))
  )
    ?.visitor

/**
 * Returns the `Peer` for an authenticated visitor. The id gets a prefix, so that a visitor can't take the place of a
 * member.
 */
export const asVisitor = (visitor: Visitor, { boot, id }: Hello): Peer => ({
  id: `visitor:${visitor.name}:${id}`,
  boot,
  address: "",
  visitor
})
