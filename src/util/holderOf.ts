/** Failed registrations after which a process has the name. A caller that only needs some process can use that one. */
import type { ProcessRef, RegisterError, Unavailable } from "../SwormError.ts"

const holders = new WeakMap<RegisterError, ProcessRef>()

/** Marks the error of a registration that can't tell whether it has started the holder itself. */
export const withHolder = (error: Unavailable, holder: ProcessRef): Unavailable => {
  holders.set(error, holder)
  return error
}

export const holderOf = (error: RegisterError): ProcessRef | undefined =>
  error._tag === "NameTaken" ? error.ref : holders.get(error)
