/** Checks an adopted name: it answers, ends with its scope, and is refused only because of another socket. */
import { type Call, callsOf, type Finding, type History, isOk, isRefused } from "./history.ts"

/** An attempt to adopt the name, with the times at which its scope began to close and had closed. */
export interface Socket {
  readonly call: Call
  readonly closingMs: number
  readonly closedMs: number
}

export const socketsOf = (history: History): ReadonlyArray<Socket> =>
  callsOf(history, "adopt", "abandon").map((call) => {
    if (call.kind === "abandon" || !isOk(call)) return { call, closingMs: call.fromMs, closedMs: call.toMs }
    const close = callsOf(history, "close").find(({ id }) => id === call.id)
    return { call, closingMs: close?.fromMs ?? call.nodeGoneMs, closedMs: close?.toMs ?? Infinity }
  })

/** Whether a socket may have the name when a call begins, or later. After a fault, only its own program knows of its end. */
const mayHold = ({ call, closedMs }: Socket, asking: Call, hadFaults: boolean): boolean => {
  const isSameProgram = call.node === asking.node && call.nodeGoneMs > asking.fromMs
  return closedMs >= asking.fromMs || (hadFaults && !isSameProgram)
}

/** Whether no other attempt can have taken the name while this socket's node counted as dead. One that failed may arrive late. */
export const isUnrivalled = (socket: Socket, all: ReadonlyArray<Socket>): boolean =>
  all.every((other) => other === socket || isRefused(other.call) || !mayHold(other, socket.call, !isOk(other.call)))

const checkPing = (at: Call, sockets: ReadonlyArray<Socket>, hadFaults: boolean): ReadonlyArray<Finding> => {
  if (sockets.some(({ call, closedMs }) => call.id === at.socket && closedMs < at.fromMs)) {
    return [{ kind: "outlived", why: "the socket's scope had closed", at }]
  }
  const open = sockets.find(({ call, closingMs }) => call.toMs < at.fromMs && at.toMs < closingMs)
  return hadFaults || open === undefined || open.call.id === at.socket
    ? []
    : [{ kind: "deaf", why: `socket ${open.call.id} was open`, at }]
}

const checkRefusal = (at: Call, sockets: ReadonlyArray<Socket>, hadFaults: boolean): ReadonlyArray<Finding> => {
  const isRival = (other: Socket) =>
    other.call !== at && other.call.node === at.holder && other.call.fromMs <= at.toMs && mayHold(other, at, hadFaults)
  return sockets.some(isRival) ? [] : [{ kind: "locked out", why: `${at.holder} had no other socket`, at }]
}

export const checkSockets = (history: History): ReadonlyArray<Finding> => {
  const sockets = socketsOf(history)
  return callsOf(history, "adopt", "abandon", "ping").flatMap((call) => {
    const hadFaults = history.faults.some(({ atMs }) => atMs <= call.toMs)
    if (call.kind === "ping") return checkPing(call, sockets, hadFaults)
    return call.outcome === "NameTaken" ? checkRefusal(call, sockets, hadFaults) : []
  })
}
