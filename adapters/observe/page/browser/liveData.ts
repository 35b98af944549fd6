/** Hooks that keep data up to date while the tab is visible. A hidden tab sends no requests. */
import { useEffect, useState } from "preact/hooks"
import { messageOf, NO_RESPONSE, type Parameters, request, TokenNeeded, withQuery } from "./requests.ts"

/** The state of a request that a hook repeats, with the latest data and the latest error. */
export interface Live<A> {
  /**
   * The latest data. After an error or a change of the parameters, the previous data remain until a request succeeds.
   */
  readonly data?: A
  /**
   * Whether `data` was fetched before the request's parameters last changed, and so doesn't match the current request.
   */
  readonly isStale?: boolean
  /** The time at which `data` arrived. */
  readonly receivedMs?: number
  readonly error?: string
  readonly needsToken?: boolean
}

const RECONNECT_MS = 2000
const OVERDUE_MS = 5000
const GIVE_UP_MS = 60_000

/**
 * Calls `start` whenever the tab becomes visible, and aborts its signal when the tab is hidden. Returns a cleanup
 * function.
 */
const whileVisible = (start: (signal: AbortSignal) => void): () => void => {
  let controller: AbortController | undefined
  const update = (): void => {
    if (document.hidden) {
      controller?.abort()
      controller = undefined
    } else if (controller === undefined) {
      controller = new AbortController()
      start(controller.signal)
    }
  }
  document.addEventListener("visibilitychange", update)
  update()
  return () => {
    document.removeEventListener("visibilitychange", update)
    controller?.abort()
  }
}

type ResponseReader<A> = (response: Response, publish: (data: A) => void) => Promise<void>

/**
 * Sends a request and reads its response. Calls `onOverdue` if the first data are late, but waits longer for them, since
 * the node may only be slow.
 */
const fetchData = async <A>(
  url: string,
  signal: AbortSignal,
  receive: ResponseReader<A>,
  { onData, onOverdue }: { readonly onData: (data: A) => void; readonly onOverdue: () => void }
): Promise<void> => {
  const limit = new AbortController()
  const timers = [setTimeout(onOverdue, OVERDUE_MS), setTimeout(() => limit.abort(), GIVE_UP_MS)]
  const clearTimers = (): void => timers.forEach(clearTimeout)
  try {
    await receive(await request(url, { signal: AbortSignal.any([signal, limit.signal]) }), (data) => {
      clearTimers()
      onData(data)
    })
  } finally {
    clearTimers()
  }
}

/** Requests `url` repeatedly while the tab is visible, and pauses for `pauseMs` after each response has been read. */
const useRequests = <A>(url: string, pauseMs: number, refreshCount: number, receive: ResponseReader<A>): Live<A> => {
  const [{ dataUrl, ...live }, setLive] = useState<Live<A> & { readonly dataUrl?: string }>({})
  useEffect(() =>
    whileVisible(async (signal) => {
      const onData = (data: A): void => {
        if (!signal.aborted) setLive({ data, dataUrl: url, receivedMs: Date.now() })
      }
      const onError = (error: string, needsToken = false): void => {
        if (!signal.aborted) setLive((previous) => ({ ...previous, error, needsToken }))
      }
      while (!signal.aborted) {
        await fetchData(url, signal, receive, { onData, onOverdue: () => onError(NO_RESPONSE) })
          .catch((error) => onError(messageOf(error), error instanceof TokenNeeded))
        await new Promise((resolve) => setTimeout(resolve, pauseMs))
      }
    }), [url, pauseMs, refreshCount])
  return { ...live, isStale: dataUrl !== url }
}

/**
 * Polls an endpoint, and returns its latest JSON response. A change of `refreshCount` triggers a request immediately.
 */
export const useLive = <A>(path: string, parameters: Parameters, pauseMs: number, refreshCount = 0): Live<A> =>
  useRequests<A>(
    withQuery(path, parameters),
    pauseMs,
    refreshCount,
    async (response, publish) => publish(await response.json())
  )

const EVENT_PATTERN = /^event: (\w+)\ndata: (.*)$/ms

/** Follows a declared view of a process's state, and reconnects when the connection ends. */
export const useView = (parameters: Parameters): Live<unknown> =>
  useRequests<unknown>(withQuery("view", parameters), RECONNECT_MS, 0, async ({ body }, publish) => {
    const reader = body!.pipeThrough(new TextDecoderStream()).getReader()
    let unparsedText = ""
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      const events = (unparsedText + chunk.value).split("\n\n")
      unparsedText = events.pop()!
      for (const event of events) {
        const [, kind, data] = EVENT_PATTERN.exec(event) ?? []
        if (kind === "value") publish(JSON.parse(data!))
        if (kind === "end") throw new Error(JSON.parse(data!))
      }
    }
  })
