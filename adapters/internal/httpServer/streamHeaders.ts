/**
 * The headers of every streamed response, whose chunks must reach the client without delay. `no-transform` stops
 * compression, such as that of Express's middleware, from buffering the chunks. `x-accel-buffering` does the same for nginx.
 */
export const STREAM_HEADERS: Readonly<Record<string, string>> = {
  "cache-control": "no-store, no-transform",
  "x-accel-buffering": "no"
}
