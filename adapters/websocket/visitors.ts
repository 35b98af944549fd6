/** Admits visitors, which are nodes that have their own secrets and permissions and are not members of the cluster. */
import type { Right, Visitor } from "../../src/protocol/rules/visitors.ts"
import { InvalidInput } from "../../src/SwormError.ts"
import type { Peer } from "../../src/Transport.ts"
import { optionsError } from "../../src/util/options/checks.ts"
import { type Hello, isProof } from "./handshake.ts"
import { type Secret, secretsOf } from "./secrets.ts"

export type { Right } from "../../src/protocol/rules/visitors.ts"

/** The secret and permissions of one kind of visitor. */
export interface VisitorOptions {
  /** The secret that these visitors share with all members, of at least 16 characters. To rotate it, pass `[new, old]`. */
  readonly secret: Secret | ReadonlyArray<Secret>
  /**
   * What these visitors can do: `"find"` allows lookups, and `"call"` also allows calls.
   *
   * Pass one permission for all sworms, or an object with one permission per sworm, which denies access to unlisted
   * sworms.
   *
   * A forbidden call fails with `Forbidden`, and any other forbidden operation fails with `Unavailable`. The member
   * logs the attempt.
   */
  readonly may: Right | Readonly<Record<string, Right>>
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

const isRight = (value: unknown): value is Right => value === "find" || value === "call"

/** Checks the options of one kind of visitor. */
const visitorKindOf = (name: string, options: VisitorOptions | undefined): VisitorKind | InvalidInput => {
  const what = `option visitors.${name}`
  if (!/^[\w-]{1,32}$/.test(name)) {
    return new InvalidInput({ what, detail: "that is not a valid name: use up to 32 letters, digits, _ and -" })
  }
  const unknownOptions = optionsError(`the visitors "${name}"`, { secret: {}, may: {} }, options)
  if (unknownOptions !== undefined) return unknownOptions
  const { may, secret } = options ?? {}
  if (may === undefined || !(typeof may === "object" && may !== null ? Object.values(may) : [may]).every(isRight)) {
    const detail = 'say what these visitors may do: "find" or "call" for all sworms, or one of them for each sworm, ' +
      'as in { Carts: "call", Prices: "find" }'
    return new InvalidInput({ what: `${what}.may`, detail })
  }
  const secrets = secretsOf(secret, `${what}.secret`)
  if (secrets instanceof InvalidInput) return secrets
  return secrets.includes("")
    ? new InvalidInput({ what, detail: "these visitors have no secret, so anybody could connect: give them one" })
    : { visitor: { name, may }, secrets }
}

/** Returns all kinds of visitors that this node admits, including visitors that use the members' secret. */
export const resolveVisitorKinds = (
  optionsByName: Readonly<Record<string, VisitorOptions>>,
  memberSecrets: ReadonlyArray<string>
): ReadonlyArray<VisitorKind> | InvalidInput => {
  const visitorKinds: Array<VisitorKind> = []
  const usedSecrets = new Set(memberSecrets)
  for (const [name, options] of Object.entries(optionsByName)) {
    const kind = visitorKindOf(name, options)
    if (kind instanceof InvalidInput) return kind
    for (const secret of kind.secrets) {
      if (usedSecrets.has(secret)) {
        const detail = "these visitors share their secret with others: give them one of their own"
        return new InvalidInput({ what: `option visitors.${name}`, detail })
      }
      usedSecrets.add(secret)
    }
    visitorKinds.push(kind)
  }
  const secretCount = visitorKinds.flatMap(({ secrets }) => secrets).length
  if (secretCount > MAX_SECRETS) {
    const detail = `they can have ${MAX_SECRETS} secrets in all, not ${secretCount}`
    return new InvalidInput({ what: "option visitors", detail })
  }
  return [{ visitor: trustedVisitor, secrets: memberSecrets }, ...visitorKinds]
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
