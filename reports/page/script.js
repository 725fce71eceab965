"use strict";
// Show and enable the copy buttons. They stay hidden if JavaScript is disabled.
document.querySelectorAll(".reproduce").forEach(function (section) {
  var button = section.querySelector("button");
  var command = section.querySelector("code");
  function say(word) {
    button.textContent = word;
    setTimeout(function () { button.textContent = "copy"; }, 1500);
  }
  function select() {
    window.getSelection().selectAllChildren(command);
    say("selected");
  }
  button.hidden = false;
  button.addEventListener("click", function () {
    if (!navigator.clipboard) { select(); return; }
    navigator.clipboard.writeText(command.textContent).then(function () { say("copied"); }, select);
  });
});
// Expand the violation that the URL fragment points to.
(function () {
  function unfold() {
    var target = document.getElementById(location.hash.slice(1));
    if (target instanceof HTMLDetailsElement) { target.open = true; target.scrollIntoView(); }
  }
  addEventListener("hashchange", unfold);
  unfold();
})();
