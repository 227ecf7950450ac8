package alert

import (
	"context"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"linuxha/internal/cluster/settings"
)

// Messages quote agents and users, so each chat service gets them in a form in which nothing is
// markup, a link with a label, or a mention.

// maxChatText is below the smallest limit of the services: Discord's 2,000 characters.
const maxChatText = 1900

// chatLines returns the escaped lines of a message, as many as fit into one chat message.
func chatLines(m message, escape func(string) string) []string {
	lines := []string{m.Text}
	if m.Hint != "" {
		lines = append(lines, oneLine(m.Hint))
	}
	if m.runbook() != "" {
		lines = append(lines, "Runbook: "+m.runbook())
	}
	for _, part := range m.Messages {
		lines = append(lines, part.Text)
	}
	size := 0
	for i := range lines {
		lines[i] = escape(lines[i])
		if size += len(lines[i]) + 1; size > maxChatText && i > 0 {
			return append(lines[:i], fmt.Sprintf("and %d more; see 'ha events'", len(lines)-i))
		}
	}
	return lines
}

type object = map[string]any

// postSlack sends to an incoming webhook.
func postSlack(ctx context.Context, address string, params settings.Values, m message) error {
	escape := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace
	return post(ctx, address, params, m.ID, object{
		"text": strings.Join(chatLines(m, escape), "\n"), "mrkdwn": false, "unfurl_links": false, "unfurl_media": false,
	})
}

// postTeams sends an Adaptive Card to a workflow. A TextRun, unlike a TextBlock, is not Markdown.
func postTeams(ctx context.Context, address string, params settings.Values, m message) error {
	// A card expands these two functions in any text; a zero-width space prevents that.
	escape := strings.NewReplacer("{{DATE(", "{\u200b{DATE(", "{{TIME(", "{\u200b{TIME(").Replace
	var body []object
	for _, line := range chatLines(m, escape) {
		body = append(body, object{"type": "RichTextBlock", "inlines": []object{{"type": "TextRun", "text": line}}})
	}
	return post(ctx, address, params, m.ID, object{"type": "message", "attachments": []object{{
		"contentType": "application/vnd.microsoft.card.adaptive",
		"content":     object{"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2", "body": body},
	}}})
}

// postDiscord executes a channel's webhook.
func postDiscord(ctx context.Context, address string, params settings.Values, m message) error {
	u, err := url.Parse(address)
	if err != nil {
		return err
	}
	query := u.Query()
	query.Set("wait", "true") // otherwise Discord reports success before it has stored the message
	u.RawQuery = query.Encode()
	markup := regexp.MustCompile("[\\\\*_~`|<>\\[\\]()#@:.-]")
	escape := func(line string) string { return markup.ReplaceAllString(line, `\$0`) }
	const suppressEmbeds = 1 << 2
	return post(ctx, u.String(), params, m.ID, object{
		"content": strings.Join(chatLines(m, escape), "\n"), "allowed_mentions": object{"parse": []string{}}, "flags": suppressEmbeds,
	})
}
