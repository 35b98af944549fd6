/** Admission of visitors: nodes that are no members, with secrets and rights of their own. */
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
   * What these visitors can do: `"find"` allows lookups, and `"call"` also allows calls. Pass one permission for all
   * sworms, or an object with one permission per sworm, which denies access to unlisted sworms. Default `"call"`.
   */
  readonly may?: Right | Readonly<Record<string, Right>> | undefined
}

/** The secrets of this node, and of the visitors that it admits. */
export interface Credentials {
  readonly secrets: ReadonlyArray<string>
  readonly admitted: ReadonlyArray<VisitorKind>
  /** Whether this node is a visitor. */
  readonly isVisitor: boolean
}

/** A kind of visitor, with its resolved secrets. */
export interface VisitorKind {
  readonly visitor: Visitor
  readonly secrets: ReadonlyArray<string>
}

/** Each proof takes 47 of a hello's 4,096 bytes. */
const MAX_SECRETS = 32

/** A visitor that uses the cluster's own secret. */
const trusted: Visitor = { name: "", may: "call" }

/** All kinds of visitors, including those that use the members' secret. */
export const admittedOf = (
  given: Readonly<Record<string, VisitorOptions>>,
  members: ReadonlyArray<string>
): ReadonlyArray<VisitorKind> | TransportError => {
  const admitted: Array<VisitorKind> = [{ visitor: trusted, secrets: members }]
  const known = new Set(members)
  let count = 0
  const refuse = (name: string, detail: string): TransportError =>
    new TransportError({ reason: "Configuration", address: "", detail: `visitors: "${name}" ${detail}` })
  for (const [name, { may = "call", secret }] of Object.entries(given)) {
    const secrets = secretsOf(secret)
    if (secrets instanceof TransportError) return secrets
    count += Array.isArray(secret) ? secret.length : 1
    if (!/^[\w-]{1,32}$/.test(name)) return refuse(name, "is not a valid name: use letters, digits, _ and -")
    for (const one of secrets) {
      if (one === "") return refuse(name, "have no secret, so anybody could connect: give them one")
      if (known.has(one)) return refuse(name, "share their secret with others: give them one of their own")
      known.add(one)
    }
    admitted.push({ visitor: { name, may }, secrets })
  }
  return count <= MAX_SECRETS ? admitted : new TransportError({
    reason: "Configuration",
    address: "",
    detail: `visitors: they can have ${MAX_SECRETS} secrets in all, not ${count}`
  })
}

/** The kind of visitor whose secret made this proof. */
export const visitorBy = (
  proof: string,
  admitted: ReadonlyArray<VisitorKind>,
  theirs: Hello,
  mine: Hello
): Visitor | undefined =>
  admitted.find(({ secrets }) => secrets.some((secret) => isProof(proof, secret, "dialler", theirs, mine)))?.visitor

/** The peer of an authenticated visitor. Its id gets a prefix, so that it can't take the place of a member. */
export const asVisitor = (visitor: Visitor, { boot, id }: Hello): Peer => ({
  id: `visitor:${visitor.name}:${id}`,
  boot,
  address: "",
  visitor
})
