package adminui_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"pestle/internal/testsize"
)

// browser is one tab of a headless Chromium, controlled through the DevTools protocol.
type browser struct {
	t        *testing.T
	commands *os.File
	replies  *os.File
	reader   *bufio.Reader
	lastID   int
	session  string
}

// startBrowser starts Chromium. A script error, or a violation of the content security policy,
// fails the test.
func startBrowser(t *testing.T) *browser {
	testsize.Full(t)
	chromium, err := exec.LookPath("chromium")
	if err != nil {
		t.Fatal("this test needs chromium on PATH; on Debian: apt-get install chromium")
	}
	b := &browser{t: t}
	in, commands, err := os.Pipe()
	must(t, err)
	replies, out, err := os.Pipe()
	must(t, err)
	b.commands, b.replies, b.reader = commands, replies, bufio.NewReader(replies)
	// t.TempDir would fail the test if a dying child process wrote one more file.
	profile, err := os.MkdirTemp("", "pestle-chromium")
	must(t, err)
	cmd := exec.Command(chromium, "--headless", "--no-sandbox", "--disable-gpu", "--disable-breakpad", "--no-first-run",
		"--disable-background-networking", "--disable-component-update", "--disable-extensions", "--disable-sync",
		"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--user-data-dir="+profile, "--remote-debugging-pipe", "--no-startup-window")
	cmd.ExtraFiles, cmd.SysProcAttr = []*os.File{in, out}, &syscall.SysProcAttr{Setpgid: true}
	must(t, cmd.Start())
	in.Close()
	out.Close()
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
		commands.Close()
		replies.Close()
		_ = os.RemoveAll(profile)
	})
	var tab struct{ TargetID, SessionID string }
	must(t, b.call("Target.createTarget", object{"url": "about:blank"}, &tab))
	must(t, b.call("Target.attachToTarget", object{"targetId": tab.TargetID, "flatten": true}, &tab))
	b.session = tab.SessionID
	b.do("Runtime.enable", nil)
	b.do("Log.enable", nil)
	b.do("Emulation.setFocusEmulationEnabled", object{"enabled": true})
	b.resize(1280)
	return b
}

// call sends a command and decodes its result into out.
func (b *browser) call(method string, parameters object, out any) error {
	b.t.Helper()
	b.lastID++
	command := object{"id": b.lastID, "method": method}
	if parameters != nil {
		command["params"] = parameters
	}
	if b.session != "" {
		command["sessionId"] = b.session
	}
	_, err := b.commands.WriteString(toJSON(command) + "\x00")
	must(b.t, err)
	must(b.t, b.replies.SetReadDeadline(time.Now().Add(patience)))
	for {
		line, err := b.reader.ReadBytes(0)
		must(b.t, err)
		var m struct {
			ID                    int
			Method                string
			Params, Result, Error json.RawMessage
		}
		must(b.t, json.Unmarshal(line[:len(line)-1], &m))
		switch {
		case m.ID == b.lastID && m.Error != nil:
			return fmt.Errorf("%s: %s", method, m.Error)
		case m.ID == b.lastID:
			return json.Unmarshal(m.Result, out)
		case m.Method == "Runtime.exceptionThrown", m.Method == "Runtime.consoleAPICalled",
			m.Method == "Log.entryAdded" && strings.Contains(string(m.Params), `"source":"security"`):
			b.t.Errorf("the page reported %s", m.Params)
		}
	}
}

func (b *browser) do(method string, parameters object) {
	b.t.Helper()
	must(b.t, b.call(method, parameters, &struct{}{}))
}

// eval returns the value of a JavaScript expression, or nil if it fails, as during a navigation.
func (b *browser) eval(expression string) any {
	b.t.Helper()
	var out struct{ Result struct{ Value any } }
	_ = b.call("Runtime.evaluate", object{"expression": expression, "returnByValue": true}, &out)
	return out.Result.Value
}

// await waits until an expression is true. Each %s in it stands for a string argument.
func (b *browser) await(format string, arguments ...any) {
	b.t.Helper()
	for i, a := range arguments {
		arguments[i] = toJSON(a)
	}
	expression := fmt.Sprintf(format, arguments...)
	if !eventually(func() bool { return b.eval("Boolean("+expression+")") == true }) {
		b.t.Fatalf("the page never satisfies %s; it shows:\n%v", expression, b.eval("document.body.innerText"))
	}
}

// see waits until an element that matches the selector has the text.
func (b *browser) see(selector, text string) {
	b.t.Helper()
	b.await(`[...document.querySelectorAll(%s)].some((e) => e.innerText.replace(/\s+/g, " ").includes(%s))`, selector, text)
	if line, found := b.eval(`document.body.innerText.match(/.*\b(undefined|NaN)\b.*/)?.[0]`).(string); found {
		b.t.Errorf("the page shows a missing value: %s", line)
	}
}

// open goes to an address and waits for the page with the given heading.
func (b *browser) open(address, heading string) {
	b.t.Helper()
	b.do("Page.navigate", object{"url": address})
	b.await(`location.href === %s && document.querySelector("h1").textContent === %s`, address, heading)
}

// click clicks the first control with the label inside the selector, once it is enabled and
// nothing covers it. Finding and clicking are one step, so a refresh cannot move it in between.
func (b *browser) click(selector, label string) {
	b.t.Helper()
	b.await(`(() => {
		const control = [...document.querySelectorAll(%s + " :is(button, a)")].find((e) => e.textContent === %s && !e.disabled);
		control.scrollIntoView({ block: "center" });
		const box = control.getClientRects()[0];
		if (!control.contains(document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2))) return false;
		control.focus();
		control.click();
		return true;
	})()`, selector, label)
}

// fill types a value into a field, selects an option, or toggles a checkbox.
func (b *browser) fill(name, value string) {
	b.t.Helper()
	b.await(`(() => {
		const field = document.querySelector("[name=" + %s + "]");
		field.focus();
		if (field.type === "checkbox") field.click();
		else if (field.tagName !== "SELECT") field.select();
		else { field.value = %s; field.dispatchEvent(new Event("change")); }
		return true;
	})()`, name, value)
	if b.eval(`document.activeElement.matches("textarea, input:not([type=checkbox])")`) == true {
		b.do("Input.insertText", object{"text": value})
	}
}

// confirm fills in the open dialog with pairs of names and values, and submits it. It submits
// again after an election, which a busy machine can cause at any time.
func (b *browser) confirm(label string, fields ...string) {
	b.t.Helper()
	for i := 0; i < len(fields); i += 2 {
		b.fill(fields[i], fields[i+1])
	}
	var failure any
	if !eventually(func() bool {
		b.click("dialog", label)
		b.await(`!document.querySelector("dialog") || document.querySelector("dialog .notice")`)
		failure = b.eval(`document.querySelector("dialog .notice")?.textContent`)
		return failure == nil
	}) {
		b.t.Fatalf("%s failed: %v", label, failure)
	}
}

// act clicks a button of the page and confirms its dialog.
func (b *browser) act(button, confirmation string, fields ...string) {
	b.t.Helper()
	b.click("main", button)
	b.confirm(confirmation, fields...)
}

// press presses a key, given by its name, the text that it types, and its Windows key code.
func (b *browser) press(key, text string, code int) {
	b.t.Helper()
	b.do("Input.dispatchKeyEvent", object{"type": "keyDown", "key": key, "text": text, "windowsVirtualKeyCode": code})
	b.do("Input.dispatchKeyEvent", object{"type": "keyUp", "key": key, "windowsVirtualKeyCode": code})
}

func (b *browser) resize(width int) {
	b.t.Helper()
	b.do("Emulation.setDeviceMetricsOverride", object{"width": width, "height": 900, "deviceScaleFactor": 1, "mobile": false})
}
