/** Derives the `reason` of a `CallError`, which programs and HTTP clients may read. Sworm itself reads only the `code`. */

const COARSER_REASONS = {
  Overloaded: "MailboxFull",
  StoreUnavailable: "Timeout",
  StateUnreachable: "Timeout",
  KeyReused: "Encoding",
  Forbidden: "UnknownMessage"
} as const

type FinerCode = keyof typeof COARSER_REASONS
type ReasonOfCode<Code> = Exclude<Code, FinerCode> | typeof COARSER_REASONS[FinerCode]

export const reasonOfCode = <Code extends string>(code: Code): ReasonOfCode<Code> =>
  COARSER_REASONS[code as FinerCode] ?? code
