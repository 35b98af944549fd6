/**
 * The user of a page, which all its clients share, since they share its cookies. The tabs of a site tell each other of each
 * change, because a page can't see that another tab has replaced its cookies.
 */
import { InvalidInput } from "../../src/SwormError.ts"
import { sharedByCopies } from "../../src/util/sharedByCopies.ts"

interface UserNotice {
  /** This is `undefined` if the sender is unsure, so that the next notice counts as a change, whichever user it names. */
  readonly user: string | undefined
  /** Whether the user has just logged in or out. The cookie is then new, even if the user is the same. */
  readonly isNew: boolean
}

/** The part of a `BroadcastChannel` that a page uses. */
export interface TabChannel {
  onmessage: ((event: { readonly data: UserNotice }) => void) | null
  postMessage(notice: UserNotice): void
}

export class PageLogin {
  readonly #tabs: TabChannel
  readonly #listeners = new Set<() => void>()
  /** The user whom the cookies identify, according to the latest notice of any tab. */
  #user: string | undefined
  #statedUser: string | undefined

  constructor(tabs: TabChannel) {
    this.#tabs = tabs
    tabs.onmessage = ({ data }) => data.isNew || data.user !== this.#user ? this.#change(data.user) : undefined
  }

  /** The user whom this page's own code has named, and to whom its data therefore belongs. */
  get statedUser(): string | undefined {
    return this.#statedUser
  }

  /** A page's first user may be the result of a login by a form or a redirect, so the other tabs compare it with theirs. */
  set(user: string): void {
    const isNew = this.#statedUser !== undefined
    this.#statedUser = user
    this.#announce({ user, isNew })
  }

  /** Adds a client that has this option `user`, and returns the function that removes it. */
  follow(user: string, onChange: () => void): () => void {
    if (this.#statedUser === undefined) this.set(user)
    // Either the option is from before a login, or the page has not reported a login.
    else if (user !== this.#statedUser) this.#announce({ user: undefined, isNew: true })
    this.#listeners.add(onChange)
    return () => void this.#listeners.delete(onChange)
  }

  #announce(notice: UserNotice): void {
    this.#tabs.postMessage(notice)
    this.#change(notice.user)
  }

  #change(user: string | undefined): void {
    this.#user = user
    for (const listener of [...this.#listeners]) listener()
  }
}

export const checkUser = (user: unknown): void => {
  if (typeof user !== "string") {
    throw new InvalidInput({ what: "user", detail: 'give a string, which is "" for a visitor' })
  }
}

/** Returns the login of the page that this program runs in. */
export const currentPageLogin: () => PageLogin = /* @__PURE__ */ sharedByCopies(
  "remote/pageLogin",
  () => new PageLogin(new BroadcastChannel("sworm/user") as unknown as TabChannel)
)
