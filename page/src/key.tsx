// The legend of the logs in the lanes.

export function Key() {
  return (
    <p class="key">
      <span><i class="epoch0 kept">0</i> committed record, with its leader epoch</span>
      <span><i class="epoch0 open" /> above the high watermark</span>
      <span><i class="missing" /> missing</span>
      <span><i class="epoch0 cut" /> truncated</span>
    </p>
  );
}
