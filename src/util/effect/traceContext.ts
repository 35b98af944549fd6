/** The tracer and the span of a context. */
import { Context, Tracer } from "effect"

/** Whether spans are recorded anywhere. */
export const hasTracer = (context: Context.Context<never>): boolean =>
  Context.get(context, Tracer.Tracer) !== Tracer.Tracer.defaultValue()

/**
 * Removes the span in which a layer is built. Otherwise all later work of a node or a process would join that trace.
 */
export const withoutSpan = <R>(context: Context.Context<R>): Context.Context<R> =>
  Context.omit(Tracer.ParentSpan)(context as Context.Context<R | Tracer.ParentSpan>) as Context.Context<R>
