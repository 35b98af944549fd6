/** Lets a node learn that its program is about to end. The platform's adapter knows how a program ends. */
import { Context } from "effect"

/**
 * Delays the end of the program until `leave` has completed. Returns the function that unregisters `leave`.
 */
export type DelayProgramEnd = (leave: () => Promise<void>) => () => void

/** The service through which a node delays the end of its program, or `undefined` if the node doesn't have to. */
export const ProgramEnd: Context.Reference<DelayProgramEnd | undefined> = /* @__PURE__ */ Context.Reference<
  DelayProgramEnd | undefined
>("sworm/ProgramEnd", { defaultValue: () => undefined })
