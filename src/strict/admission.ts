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
  readonly awaited: Effect.Effect<void, StoreError> = Effect.gen({ self: this }, function* () {
    while (true) {
      const before = this.#other
      this.#other = yield* this.#find
      if (this.#other === undefined) return
      if (before === undefined) {
        yield* warn(
          `This node stays outside its cluster: ${this.outside}. It joins once the other has stopped. ` +
            "Stop one of the two, and give each an id of its own"
        )
      }
      yield* Effect.sleep(LOOK_AGAIN_MS)
    }
  })

  /** Returns the address of another run that is alive. */
  readonly #find: Effect.Effect<string | undefined, StoreError> = Effect.gen({ self: this }, function* () {
    const { layout, self, store } = this.#parts
    const addresses = (yield* listAll(store, layout.members)).kvs.flatMap(({ key, value }) => {
      const place = layout.parse(key)
      if (place?._tag !== "Member" || place.section === self || nodeOf(place.section) !== nodeOf(self)) return []
      const address = decodeMember(place.section, value)?.address ?? ""
      return address === "" ? [] : [address]
    })
    return (yield* Effect.filter(addresses, (address) => this.#isAlive(address)))[0]
  })

  /** A run with this node's id is alive if it refuses the connection for that reason. */
  #isAlive(address: string): Effect.Effect<boolean> {
    const { self, transport } = this.#parts
    return transport.connect(address).pipe(
      Effect.as(false),
      Effect.catch(({ detail, reason }) => Effect.succeed(reason === "Handshake" && isSameId(detail, nodeOf(self)))),
      Effect.timeoutOrElse({ duration: ALIVE_MS, orElse: () => Effect.succeed(false) })
    )
  }
}
