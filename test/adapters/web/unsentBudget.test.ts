// Which clients a web server disconnects when too much data waits for them.
import { afterEach, assert, beforeEach, it, vi } from "vitest"
import { UnsentBudget } from "../../../adapters/web/unsentBudget.ts"
import { type OutputChannel, UnsentData } from "../../../adapters/web/unsentData.ts"

const MAX_BYTES = 1000
let budget: UnsentBudget

beforeEach(() => {
  vi.useFakeTimers()
  budget = new UnsentBudget(MAX_BYTES, () => {})
})
afterEach(() => void vi.useRealTimers())

class FakeChannel implements OutputChannel {
  readonly unsent: UnsentData = new UnsentData(this)
  bufferedBytes: number
  writtenBytes = 0
  isConnected = true

  constructor(bufferedBytes: number) {
    this.bufferedBytes = bufferedBytes
    budget.add(this.unsent)
  }

  /** Makes the client read, while new data keeps its buffer at the same size. */
  reading(bytesPerSecond: number): this {
    setInterval(() => this.writtenBytes += bytesPerSecond / 10, 100)
    return this
  }

  lagging(list: object, bytes: number): this {
    this.unsent.replaceBacklog(undefined, { list, unsentBytes: bytes })
    return this
  }

  disconnect(): void {
    this.isConnected = false
  }
}

const connectedAfter = (ms: number, clients: ReadonlyArray<FakeChannel>): ReadonlyArray<boolean> => {
  vi.advanceTimersByTime(ms)
  return clients.map(({ isConnected }) => isConnected)
}

it.each([10, 100, 1000])("Of %i stalled clients, as many stay as fit into maxUnsentBytes", (count) => {
  const clients = Array.from({ length: count }, () => new FakeChannel(MAX_BYTES / 10))
  assert.lengthOf(connectedAfter(5000, clients).filter(Boolean), 10)
})

it("The stalled client with the most data is disconnected once that data has waited for a second", () => {
  const clients = [new FakeChannel(800), new FakeChannel(300), new FakeChannel(0)]
  assert.deepStrictEqual(connectedAfter(1000, clients), [true, true, true])
  assert.deepStrictEqual(connectedAfter(250, clients), [false, true, true])
})

it("A stalled client is disconnected before a slow reader that has more data", () => {
  assert.deepStrictEqual(connectedAfter(5000, [new FakeChannel(400), new FakeChannel(800).reading(10)]), [false, true])
})

it("Far above maxUnsentBytes, a stalled client goes first, a slow reader later, and a client that keeps up never", () => {
  const clients = [new FakeChannel(5000), new FakeChannel(5000).reading(10), new FakeChannel(5000).reading(6000)]
  assert.deepStrictEqual(connectedAfter(500, clients), [false, true, true])
  assert.deepStrictEqual(connectedAfter(60_000, clients), [false, false, true])
})

it("A shared backlog counts once for all of its clients, and the backlogs of one client add up", () => {
  const list = {}
  const sharing = Array.from({ length: 100 }, () => new FakeChannel(1).lagging(list, 300).lagging(list, 300))
  const inManyRooms = new FakeChannel(1).lagging({}, 400).lagging({}, 400)
  assert.notInclude(connectedAfter(5000, sharing), false)
  assert.isFalse(inManyRooms.isConnected)
})

it("All clients share one timer, which ends once they have left or have nothing unsent", () => {
  const clients = [new FakeChannel(1), new FakeChannel(0)]
  assert.strictEqual(vi.getTimerCount(), 1)
  budget.remove(clients[0]!.unsent)
  vi.advanceTimersByTime(250)
  assert.strictEqual(vi.getTimerCount(), 0)
})
