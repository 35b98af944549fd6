/** A source of node addresses. Unlike a `Discovery`, a source fails when it can't determine the addresses. */
import { type Effect, Schema, type Stream } from "effect"
import { type ErrorClass, TaggedError } from "../../src/util/effect/taggedError.ts"

/** A place where a node looks up the addresses of its peers. */
export interface Source {
  /** The name of the source in logs, such as `DNS of "nodes.example"`. */
  readonly name: string
  /**
   * Reads the addresses, each as `host:port`, or as `host` for the default port. Return an empty list if there are no
   * nodes, and fail if the addresses can't be determined.
   */
  readonly look: Effect.Effect<ReadonlyArray<string>, SourceError>
  /**
   * Emits whenever the addresses may have changed. Sworm restarts the stream if it ends or fails, and also continues
   * its periodic lookups.
   */
  readonly news?: Stream.Stream<unknown, SourceError> | undefined
}

const SourceErrorBase: ErrorClass<
  SourceError,
  "SourceError",
  { readonly source: typeof Schema.String; readonly detail: typeof Schema.String }
> = TaggedError<SourceError>()("SourceError", { source: Schema.String, detail: Schema.String })

/** A source failed to look up addresses. Its previous addresses stay in use. */
export class SourceError extends SourceErrorBase {
  override get message(): string {
    return `${this.source} cannot list the nodes: ${this.detail}`
  }
}

/**
 * The name, the file or the Kubernetes pod that a source needs doesn't exist. Unlike other failures, that is an answer: a
 * starting node concludes that the source has no peers.
 */
export const absentSource = (source: string, detail: string): SourceError =>
  Object.defineProperty(new SourceError({ source, detail }), ABSENT, { value: true })

export const isAbsentSource = (error: unknown): boolean => error instanceof SourceError && ABSENT in error

const ABSENT = Symbol.for("sworm/SourceError/absent")
