package setup

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/xml"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drivers/cstalink/profile"
	"github.com/holdline/holdline/transport/lib/textfile"
)

const maxPassword = 1024 // bytes

// xmlLogins are the profiles' formats of applicationSpecificInfo.
var xmlLogins = map[string]string{
	"avaya-aes": `<a:SessionLoginInfo xmlns:a="http://www.avaya.com/csta"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="a:SessionLoginInfo">
  <a:userName>%s</a:userName>
  <a:password>%s</a:password>
  <a:sessionCleanupDelay>0</a:sessionCleanupDelay>
</a:SessionLoginInfo>`,
	"eltex-ecss": `<e:SessionLoginInfo xmlns:e="http://www.eltex.org/csta">
  <e:userName>%s</e:userName>
  <e:password>%s</e:password>
</e:SessionLoginInfo>`,
}

func (d *draft) askLogin(ctx context.Context) error {
	if d.LoginFile != "" {
		if d.User+d.PasswordFile != "" {
			return invalid("specify either --login-file, or --user with its password")
		}
		return checkReadable(d.LoginFile)
	}
	if d.protocol == freeswitch { // it has no users
		return d.obtainPassword(ctx)
	}
	q := question{flag: "user", given: d.User, prompt: "User, such as cti@pbx.example", essential: true, accept: d.setUser}
	switch d.protocol {
	case asterisk:
		q.prompt, q.fallback = "AMI user, existing or new", "holdline"
	case csta:
		q.prompt, q.essential = "User, if the switch needs a login", false
	}
	if err := d.ask(ctx, q); err != nil {
		return err
	}
	switch {
	case d.User == "" && d.PasswordFile != "":
		return invalid("--password-file needs --user")
	case d.User == "":
		return nil
	case d.protocol == csta:
		if err := d.askLoginFormat(ctx); err != nil {
			return err
		}
	}
	return d.obtainPassword(ctx)
}

func (d *draft) setUser(user string) error {
	_, domain, _ := strings.Cut(user, "@")
	switch {
	case !isPlainText(user) || len(user) > 255:
		return invalid("the user name must be at most 255 bytes of UTF-8, without control characters")
	case d.protocol == asterisk && (strings.ContainsAny(user, "[];") || strings.EqualFold(user, "general") || user != strings.TrimSpace(user)):
		return invalid("%q is not a valid AMI user name (a section name in manager.conf)", user)
	case d.protocol == broadworks && user == "":
		return invalid("BroadWorks needs a login: specify --user")
	case d.protocol == broadworks && cmp.Or(d.Domain, domain) == "":
		return invalid("the domain of the users' IDs is unknown: write the user as name@domain, or specify --domain")
	case d.protocol == broadworks:
		d.Domain = cmp.Or(d.Domain, domain)
	}
	d.User = user
	return nil
}

// askLoginFormat selects the profile, because CSTA leaves the format of a login to the vendor.
func (d *draft) askLoginFormat(ctx context.Context) error {
	_, port := splitAddress(d.links[0])
	guess, _ := profile.Recognise(profile.Observed{Port: strconv.Itoa(port)})
	prompt := "Profile, which decides the login's format (" + strings.Join(guess.Choices(), ", ") + ")"
	return d.ask(ctx, question{flag: "profile", given: d.Profile, prompt: prompt, fallback: string(guess), essential: true, accept: func(name string) error {
		if err := d.setProfile(name); err != nil {
			return err
		}
		if xmlLogins[name] == "" && !d.profileIsBER() {
			return invalid("the format of this switch's login is unknown: choose a profile that defines one, or use --login-file (docs/guides/csta.md)")
		}
		if d.profileIsBER() && strings.Contains(d.User, ":") {
			return invalid("with BER, a user name cannot contain a colon")
		}
		return nil
	}})
}

func (d *draft) profileIsBER() bool {
	return profile.Of(profile.Name(d.Profile)).Settings["encoding"] == "ber"
}

func (d *draft) passwordSources() string {
	return "specify --password-file, or set " + config.PasswordVariable(d.name)
}

func (d *draft) obtainPassword(ctx context.Context) (err error) {
	switch text := os.Getenv(config.PasswordVariable(d.name)); {
	case d.PasswordFile == "-":
		data, err := interruptible(ctx, func() ([]byte, error) { return io.ReadAll(io.LimitReader(d.sys.In, 2*maxPassword)) })
		if err != nil {
			return fmt.Errorf("read the password: %w", err)
		}
		return d.setPassword(strings.TrimRight(string(data), "\r\n"))
	case d.PasswordFile != "":
		if text, err = textfile.ReadPassword(d.PasswordFile); err != nil {
			return invalid("--password-file: %v", err)
		}
		return d.setPassword(text)
	case text != "":
		return d.setPassword(text)
	case d.sys.Terminal != nil && d.protocol == asterisk && !d.needsPassword:
		err = d.askPassword(ctx, "AMI secret (empty: generate one for a new user)")
	case d.sys.Terminal != nil:
		for err == nil && d.password == "" {
			err = d.askPassword(ctx, "Password")
		}
	case d.needsPassword:
		return invalid("switch %s needs its password: %s", d.name, d.passwordSources())
	case d.protocol == freeswitch:
		return invalid("the event socket needs its password: %s", d.passwordSources())
	case d.protocol != asterisk:
		return invalid("user %s needs a password: %s", d.User, d.passwordSources())
	}
	if err == nil && d.password == "" {
		d.password, d.generated = rand.Text(), true
	}
	return err
}

// askPassword leaves the password unchanged if the answer is empty.
func (d *draft) askPassword(ctx context.Context, prompt string) error {
	for {
		answer, err := d.sys.Terminal(ctx, prompt+": ", true)
		if err != nil || answer == "" {
			return err
		}
		if err = d.setPassword(answer); err == nil {
			return nil
		}
		d.printf("  %v\n", err)
	}
}

// setPassword rejects what a password file or manager.conf would change.
func (d *draft) setPassword(text string) error {
	switch {
	case text == "":
		return invalid("the password is empty")
	case len(text) > maxPassword || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' }):
		return invalid("the password must be one line of at most %d bytes, without control characters", maxPassword)
	case strings.HasSuffix(text, " ") || d.protocol == asterisk && text[0] == ' ':
		return invalid("the password begins or ends with a space, which would be dropped")
	}
	d.password = text
	return nil
}

// credential is the content of the switch's password_file or login_file.
func (d *draft) credential() string {
	switch format := xmlLogins[d.Profile]; {
	case d.protocol != csta:
		return d.password
	case format != "":
		return fmt.Sprintf(format, escapeXML(d.User), escapeXML(d.password))
	}
	return d.User + ":" + d.password
}

func escapeXML(text string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(text)) // a strings.Builder does not fail
	return b.String()
}
