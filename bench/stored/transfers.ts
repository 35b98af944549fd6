/** Transfers between accounts by stored sends. A transfer counts once its receiver has stored it. */
import { Effect } from "effect"
import { CALLERS, expectAnswer, NAMES, type Round, takingTurns, timedRound } from "./load.ts"
import { Account, type StoredProgram } from "./program.ts"

const DELIVERY_LIMIT_MS = 60_000

const nameOf = (index: number): string => `account-${index}`

/** The account to which this one sends, and from which it receives. */
const partnerOf = (index: number): number => (index + NAMES / 2) % NAMES

export class TransferLoad {
  readonly #sent = new Array<number>(NAMES).fill(0)
  readonly #next = takingTurns()
  #underWay = 0
  #lastReceiver = nameOf(0)
  #onAllCredited = (): void => {}

  readonly onCredit = (name: string): void => {
    this.#lastReceiver = name
    if (--this.#underWay === 0) this.#onAllCredited()
  }

  async prepare({ run, sworm }: StoredProgram): Promise<void> {
    const ensure = (_: number, index: number) => sworm.ensure(Account, nameOf(index), {}).Get()
    await run(Effect.forEach(this.#sent, ensure, { concurrency: CALLERS, discard: true }))
  }

  async round({ run, sworm }: StoredProgram, ms: number): Promise<Round> {
    const since = performance.now()
    const { calls } = await timedRound(CALLERS, ms, async (caller) => {
      const from = this.#next(caller)
      this.#underWay++
      const sent = await run(sworm.client(Account, nameOf(from)).Transfer({ to: nameOf(partnerOf(from)) }))
      expectAnswer(nameOf(from), sent, ++this.#sent[from]!)
    })
    const credited = Effect.callback<void>((resume) => {
      this.#onAllCredited = () => resume(Effect.void)
      if (this.#underWay === 0) resume(Effect.void)
    })
    await run(Effect.timeout(credited, DELIVERY_LIMIT_MS))
    // a call waits until the turn before it is stored
    await run(sworm.client(Account, this.#lastReceiver).Get())
    return { calls, perSecond: 1000 * calls / (performance.now() - since) }
  }

  /** Fails unless each account has received exactly what its partner has sent. */
  async check({ run, sworm }: StoredProgram): Promise<void> {
    const get = (_: number, index: number) => sworm.client(Account, nameOf(index)).Get()
    const accounts = await run(Effect.forEach(this.#sent, get, { concurrency: CALLERS }))
    for (const [index, { received }] of accounts.entries()) {
      expectAnswer(nameOf(index), received, this.#sent[partnerOf(index)]!)
    }
  }
}
