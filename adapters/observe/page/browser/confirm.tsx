/**
 * Buttons for actions that modify the cluster. The user confirms each action first, and an error stays visible until
 * the next attempt.
 */
import type { ComponentChildren } from "preact"
import { useRef, useState } from "preact/hooks"
import { messageOf } from "./requests.ts"

interface ActionProps {
  readonly label: string
  /** The confirmation prompt, which should state the consequence. */
  readonly question: ComponentChildren
  readonly act: () => Promise<void>
  readonly isDangerous?: boolean
  readonly disabled?: boolean
}

/** A button that asks for confirmation. An open prompt keeps its question and its action, even if new data arrive. */
export const Action = (props: ActionProps) => {
  const dialog = useRef<HTMLDialogElement>(null)
  const shownProps = useRef(props)
  const [isOpen, setOpen] = useState(false)
  if (!isOpen) shownProps.current = props
  const { act, disabled = false, isDangerous = false, label, question } = shownProps.current
  const [error, setError] = useState<string>()
  const [isRunning, setRunning] = useState(false)
  const run = async (): Promise<void> => {
    setRunning(true)
    try {
      await act()
    } catch (failure) {
      setError(messageOf(failure))
    }
    setRunning(false)
  }
  const open = (): void => {
    setError(undefined)
    setOpen(true)
    dialog.current!.showModal()
  }
  return (
    <>
      <button type="button" disabled={disabled || isRunning} onClick={open}>{isRunning ? `${label}…` : label}</button>
      <dialog ref={dialog} onClose={() => setOpen(false)}>
        <form method="dialog">
          <p>{question}</p>
          <button type="submit">Cancel</button>{" "}
          <button type="submit" class={isDangerous ? "danger" : "primary"} onClick={run}>{label}</button>
        </form>
      </dialog>
      {error === undefined ? null : <p class="error" role="alert">{error}</p>}
    </>
  )
}
