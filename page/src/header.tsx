// The title, and the buttons that lead from the first screen to the other views.

import { Button } from "./button.tsx";
import { compare } from "./compare.tsx";
import { ManualLink } from "./manual.tsx";
import { isComparison } from "./presets.ts";
import { hasRule } from "./rule.ts";
import { isTask } from "./schedule.ts";
import { membersOf, withGroup } from "./shape.ts";
import { act, goOn, now, schedule } from "./state.ts";

function addGroup(): void {
  now.value = 0;
  goOn();
  void act(withGroup(schedule.value));
}

export function Header() {
  const text = schedule.value;
  return (
    <header>
      <h1>Lockstep</h1>
      <ManualLink />
      {!isTask(text) && !hasRule(text) && (
        <nav class="controls" aria-label="Views">
          <Button idle={isComparison(text)} onClick={compare}>Compare AP and CP</Button>
          <Button idle={membersOf(text) > 0} onClick={addGroup}>Add a consumer group</Button>
        </nav>
      )}
    </header>
  );
}
