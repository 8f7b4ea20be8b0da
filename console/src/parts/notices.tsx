import { createContext, type ReactElement, type ReactNode, useCallback, useState } from "react";
import { Sentence } from "./text";

export interface Notice {
  tone: "good" | "bad";
  subject: string;
  text: string;
}

export const NoticeContext = createContext<(notice: Notice) => void>(() => undefined);

const shownMsMin = 4000;

/**
 * Shows the outcomes of actions above all pages, because a page may be gone before its request is answered. A failure
 * stays until the user closes it, goes to another page, or gets a newer outcome for its subject.
 */
export function Notices({ children }: { children: ReactNode }): ReactElement {
  const [notices, setNotices] = useState<Notice[]>([]);
  const dismiss = (notice: Notice): void => setNotices((all) => all.filter((one) => one !== notice));
  const notify = useCallback((notice: Notice) => {
    setNotices((all) => [...all.filter(({ subject }) => subject !== notice.subject).slice(-3), notice]);
    const close = (): void => dismiss(notice);
    setTimeout(notice.tone === "good" ? close : () => addEventListener("popstate", close, { once: true }), shownMsMin);
  }, []);
  return (
    <NoticeContext value={notify}>
      {children}
      <div className="notices" aria-live="polite">
        {notices.map((notice) => (
          <p key={notice.subject} className={`note ${notice.tone}`}>
            <span>
              <Sentence text={notice.text} />
            </span>
            <button className="link" onClick={() => dismiss(notice)}>
              Close
            </button>
          </p>
        ))}
      </div>
    </NoticeContext>
  );
}
