/** Explains why a process type doesn't fit a sworm or a process. */
import { Predicate } from "effect"
import type * as Process from "../../Process.ts"

export const ARGUMENT_ORDER: string = "The name comes first in register(name, Type, args) and whereisOrRegister, " +
  "and the type comes first in client(Type, name), ensure, call and cast"

/** Whether a value comes from `Process.make`. A program whose types aren't checked may pass anything instead. */
export const isProcessType = (value: unknown): boolean =>
  Predicate.hasProperty(value, "protocol") && Array.isArray(value.protocol)

/** Explains why a sworm doesn't have the type that a caller has passed. */
export const whyUnknownType = (sworm: string, type: Process.Any): string =>
  isProcessType(type)
    ? `"${sworm}" has no "${type.name}". Add the type to the option processes of that sworm`
    : `this argument must be a result of Process.make. ${ARGUMENT_ORDER}`

/** Explains why a process of the type `actualType` can't handle the message `tag` of the type `calledType`. */
export const whyUnknownMessage = (actualType: string, calledType: string, tag: string): string =>
  actualType === calledType
    ? `its node has no handler for "${tag}" of "${calledType}". Add the handler, or finish the rollout that adds it`
    : `this name belongs to a process of the type "${actualType}", not "${calledType}". All process types of a sworm ` +
      "share one set of names, so give the names of each type their own prefix"
