package history

// NoteHousekeeping says that the broker Target has reorganised its files Size times while faults
// were being injected. Text names the activity. With Size 0, it says only that the activity is watched.
const NoteHousekeeping = "housekeeping"
