/** The limit on the length of names, aliases and groups. */
import { InvalidInput } from "../../SwormError.ts"

const encoder = new TextEncoder()
const MAX_NAME_BYTES = 512

/** Checks that a name or a group has 1 to 512 bytes of UTF-8. */
export const checkName = (what: string, name: string): InvalidInput | undefined => {
  if (typeof name !== "string") return new InvalidInput({ what, detail: "it is not a string" })
  if (!name.isWellFormed()) return new InvalidInput({ what, detail: "it is not well-formed Unicode" })
  // A UTF-16 unit takes one to three bytes, so very short and very long names can be judged without encoding them.
  const bytes = name.length > MAX_NAME_BYTES || name.length * 3 <= MAX_NAME_BYTES
    ? name.length
    : encoder.encode(name).length
  return bytes >= 1 && bytes <= MAX_NAME_BYTES ? undefined : new InvalidInput({
    what,
    detail: `it is ${bytes === 0 ? "empty" : "too long"}: 1 to ${MAX_NAME_BYTES} bytes of UTF-8 are allowed`
  })
}

/** Cuts a name beyond the limit to a length that is still invalid, so that its lookup and its error stay small. */
export const cutInvalidName = (name: string): string =>
  name?.length > MAX_NAME_BYTES + 1 ? name.slice(0, MAX_NAME_BYTES + 1).toWellFormed() : name
