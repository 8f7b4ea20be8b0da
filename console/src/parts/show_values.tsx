import { type ReactElement, useState } from "react";

/** Whether the user wants to see values that may be secrets, and the checkbox with which they say so. */
export function useShowValues(): [boolean, ReactElement] {
  const [isChecked, setChecked] = useState(false);
  const checkbox = (
    <label className="row">
      <input type="checkbox" checked={isChecked} onChange={() => setChecked(!isChecked)} />
      Show values
    </label>
  );
  return [isChecked, checkbox];
}
