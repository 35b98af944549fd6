/**
 * Finds the process that has a name after a registration has failed. A caller that only needs some process under the
 * name can use that process.
 */
import type { ProcessRef, RegisterError, Unavailable } from "../../SwormError.ts"
import { sharedByCopies } from "../../util/sharedByCopies.ts"

const holders = /* @__PURE__ */ sharedByCopies("holders", () => new WeakMap<RegisterError, ProcessRef>())

/**
 * Attaches the process that holds a name to the error of a registration, if the registration can't tell whether it has
 * started that process itself.
 */
export const withHolder = (error: Unavailable, holder: ProcessRef): Unavailable => {
  holders().set(error, holder)
  return error
}

export const holderOf = (error: RegisterError): ProcessRef | undefined =>
  error._tag === "NameTaken" ? error.ref : holders().get(error)
