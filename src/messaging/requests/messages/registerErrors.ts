/** Converts the errors of `register` to and from the data that nodes send. */
import { Schema } from "effect"
import {
  InvalidInput,
  NameTaken,
  type RegisterError,
  StartFailed,
  TooManyProcesses,
  Unavailable,
  Unregistered
} from "../../../SwormError.ts"

const RegisterErrorSchema = /* @__PURE__ */ Schema.Union([
  NameTaken,
  StartFailed,
  TooManyProcesses,
  InvalidInput,
  Unregistered,
  Unavailable
])

/** Encodes an error of `register` as serializable data, to be sent to another node. */
export const encodeRegisterError = (error: RegisterError): unknown => {
  const exit = Schema.encodeUnknownExit(RegisterErrorSchema)(error)
  return exit._tag === "Success" ? exit.value : { _tag: "Unavailable", operation: "register", detail: String(error) }
}

/** Decodes an error of `register` that another node has encoded with `encodeRegisterError`. */
export const decodeRegisterError = (data: unknown): RegisterError => {
  const exit = Schema.decodeUnknownExit(RegisterErrorSchema)(data)
  return exit._tag === "Success"
    ? exit.value
    : new Unavailable({ operation: "register", detail: "the other node sent an answer that this node cannot read" })
}
