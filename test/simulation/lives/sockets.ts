/** Checks an adopted name: it answers, ends with its scope or its replacement, and is refused only because of another socket. */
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

/** The attempts that may have replaced a socket by a time. One that has failed may have ended it, too. */
const replacersOf = ({ call }: Socket, all: ReadonlyArray<Socket>, byMs: number): ReadonlyArray<Call> =>
  all.map((other) => other.call)
    .filter((other) => other !== call && other.replaces === true && other.toMs >= call.fromMs && other.fromMs <= byMs)

const isReplaced = (socket: Socket, all: ReadonlyArray<Socket>, byMs: number): boolean =>
  replacersOf(socket, all, byMs).some((other) => isOk(other) && other.fromMs > socket.call.toMs && other.toMs < byMs)

/** Whether no other attempt can have taken the name while this socket's node counted as dead. One that failed may arrive late. */
export const isUnrivalled = (socket: Socket, all: ReadonlyArray<Socket>): boolean =>
  replacersOf(socket, all, Infinity).length === 0 &&
  all.every((other) => other === socket || isRefused(other.call) || !mayHold(other, socket.call, !isOk(other.call)))

const checkPing = (at: Call, sockets: ReadonlyArray<Socket>, hadFaults: boolean): ReadonlyArray<Finding> => {
  if (sockets.some(({ call, closedMs }) => call.id === at.socket && closedMs < at.fromMs)) {
    return [{ kind: "outlived", why: "the socket's scope had closed", at }]
  }
  if (!hadFaults && sockets.some((one) => one.call.id === at.socket && isReplaced(one, sockets, at.fromMs))) {
    return [{ kind: "outlived", why: "the socket was replaced", at }]
  }
  const open = sockets.find((one) =>
    one.call.toMs < at.fromMs && at.toMs < one.closingMs && replacersOf(one, sockets, at.toMs).length === 0
  )
  return hadFaults || open === undefined || open.call.id === at.socket
    ? []
    : [{ kind: "deaf", why: `socket ${open.call.id} was open`, at }]
}

const checkRefusal = (at: Call, sockets: ReadonlyArray<Socket>, hadFaults: boolean): ReadonlyArray<Finding> => {
  const isRival = (other: Socket) =>
    other.call !== at && other.call.node === at.holder && other.call.fromMs <= at.toMs && mayHold(other, at, hadFaults)
  const rivals = sockets.filter(isRival)
  if (rivals.length === 0) return [{ kind: "locked out", why: `${at.holder} had no other socket`, at }]
  return at.replaces === true && rivals.every(({ call }) => call.toMs < at.fromMs)
    ? [{ kind: "locked out", why: `${at.holder} had only earlier sockets`, at }]
    : []
}

const checkClose = (at: Call, sockets: ReadonlyArray<Socket>): ReadonlyArray<Finding> => {
  const socket = sockets.find(({ call }) => call.id === at.id && call.replaces === true && isOk(call))
  if (socket === undefined) return []
  if (at.wasTold === true) {
    return replacersOf(socket, sockets, at.toMs).length > 0
      ? []
      : [{ kind: "deaf", why: "nothing had replaced it", at }]
  }
  return isReplaced(socket, sockets, at.fromMs) ? [{ kind: "outlived", why: "it was replaced, and not told", at }] : []
}

export const checkSockets = (history: History): ReadonlyArray<Finding> => {
  const sockets = socketsOf(history)
  return callsOf(history, "adopt", "abandon", "ping", "close").flatMap((call) => {
    const hadFaults = history.faults.some(({ atMs }) => atMs <= call.toMs)
    if (call.kind === "close") return hadFaults ? [] : checkClose(call, sockets)
    if (call.kind === "ping") return checkPing(call, sockets, hadFaults)
    return call.outcome === "NameTaken" ? checkRefusal(call, sockets, hadFaults) : []
  })
}
