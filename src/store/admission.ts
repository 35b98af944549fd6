/**
 * Keeps a node out of the cluster while another run with its id is alive (PROTOCOL R15), since names are assigned to ids.
 */
import { Effect } from "effect"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { ALIVE_MS, isSameId } from "../protocol/rules/runs.ts"
import type { Transport } from "../Transport.ts"
import { warn } from "../util/log.ts"
import { decodeMember, type Layout } from "./layout.ts"
import { listAll } from "./listing.ts"
import type { SharedStore, StoreError } from "./sharedStore.ts"

const LOOK_AGAIN_MS = 1000

export interface AdmissionParts {
  readonly store: SharedStore
  readonly layout: Layout
  readonly transport: Transport
  readonly self: SectionId
}

export class Admission {
  readonly #parts: AdmissionParts
  /** The address at which the other run answers. */
  #other: string | undefined

  constructor(parts: AdmissionParts) {
    this.#parts = parts
  }

  /** Why this node stays outside; `undefined` if it doesn't. */
  get outside(): string | undefined {
    const { self } = this.#parts
    return this.#other === undefined
      ? undefined
      : `another node runs as "${nodeOf(self)}" at ${this.#other}, and only one of them can take part`
  }

  /**
   * Completes when no other run answers. The store keeps the member key of a lost run until its lease ends, so the key
   * alone is no sign of life.
   */
  readonly awaited: Effect.Effect<void, StoreError> = Effect.suspend(() =>
    Effect.flatMap(this.#find, (other) => {
      const isNew = this.#other === undefined && other !== undefined
      this.#other = other
      if (other === undefined) return Effect.void
      const warned = isNew ? this.#warn : Effect.void
      return Effect.andThen(Effect.andThen(warned, Effect.sleep(LOOK_AGAIN_MS)), this.awaited)
    })
  )

  get #warn(): Effect.Effect<void> {
    return warn(
      `This node stays outside its cluster: ${this.outside}. It joins once the other has stopped. ` +
        "Stop one of the two, and give each an id of its own"
    )
  }

  /** Returns the address of another run that is alive. */
  readonly #find: Effect.Effect<string | undefined, StoreError> = Effect.suspend(() => {
    const { layout, self, store } = this.#parts
    return Effect.flatMap(listAll(store, layout.members), ({ kvs }) => {
      const addresses = kvs.flatMap(({ key, value }) => {
        const place = layout.parse(key)
        if (place?._tag !== "Member" || place.section === self || nodeOf(place.section) !== nodeOf(self)) return []
        const address = decodeMember(place.section, value)?.address ?? ""
        return address === "" ? [] : [address]
      })
      return Effect.map(Effect.filter(addresses, (address) => this.#isAlive(address)), ([first]) => first)
    })
  })

  /** A run with this node's id is alive if it refuses the connection for that reason. */
  #isAlive(address: string): Effect.Effect<boolean> {
    const { self, transport } = this.#parts
    return transport.connect(address).pipe(
      Effect.matchEffect({
        onSuccess: () => Effect.succeed(false),
        onFailure: ({ detail, reason }) => Effect.succeed(reason === "Handshake" && isSameId(detail, nodeOf(self)))
      }),
      Effect.timeoutOrElse({ duration: ALIVE_MS, orElse: () => Effect.succeed(false) })
    )
  }
}
