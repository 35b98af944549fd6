/** A source of node addresses. Unlike a `Discovery`, it fails when it can't find out. */
import { type Effect, Schema, type Stream } from "effect"
import { type ErrorClass, TaggedError } from "../../src/util/readable.ts"

/** A place where a node looks up the addresses of its peers. */
export interface Source {
  /** Name for the log, like `DNS of "nodes.example"`. */
  readonly name: string
  /**
   * Reads the addresses, `host:port`, or `host` with the default port. An empty list means that there are no nodes; a
   * failure, that it is unknown.
   */
  readonly look: Effect.Effect<ReadonlyArray<string>, SourceError>
  /**
   * Emits whenever there may be new addresses. Restarted after it ends or fails; periodic look-ups continue beside it.
   */
  readonly news?: Stream.Stream<unknown, SourceError> | undefined
}

const SourceErrorBase: ErrorClass<
  SourceError,
  "SourceError",
  { readonly source: typeof Schema.String; readonly detail: typeof Schema.String }
> = TaggedError<SourceError>()("SourceError", { source: Schema.String, detail: Schema.String })

/** A source can't find out the addresses. Its previous ones stay in use. */
export class SourceError extends SourceErrorBase {
  override get message(): string {
    return `${this.source} cannot list the nodes: ${this.detail}`
  }
}
