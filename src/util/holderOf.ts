/**
 * Finds the process that has a name after a registration has failed. A caller that only needs some process under the
 * name can use that process.
 */
import type { ProcessRef, RegisterError, Unavailable } from "../SwormError.ts"

const holders = new WeakMap<RegisterError, ProcessRef>()

/**
 * Attaches the name's holder to the error of a registration that can't tell whether it has started that holder itself.
 */
export const withHolder = (error: Unavailable, holder: ProcessRef): Unavailable => {
  holders.set(error, holder)
  return error
}

export const holderOf = (error: RegisterError): ProcessRef | undefined =>
  error._tag === "NameTaken" ? error.ref : holders.get(error)
